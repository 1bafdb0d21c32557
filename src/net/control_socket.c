/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Creates the control socket. Its file must never exist without the socket listening.
 */
#include "control_socket.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

enum { BACKLOG = 16 };

static struct {
	int fd; /* -1: none */
	struct stat file;
	char path[CONTROL_PATH_MAX];
} own = { .fd = -1 };

int
control_socket_init(const char *path)
{
	struct sockaddr_un sun = { .sun_family = AF_UNIX };
	struct stat st;
	int fd, rc = 0;

	if (strlen(path) >= sizeof(own.path))
		return -ENAMETOOLONG;
	if (lstat(path, &st) == 0 && !S_ISSOCK(st.st_mode))
		return -EEXIST;
	snprintf(sun.sun_path, sizeof(sun.sun_path), "%s.new", path);
	if (lstat(sun.sun_path, &st) == 0 && S_ISSOCK(st.st_mode))
		unlink(sun.sun_path);
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd == -1)
		return -errno;
	if (bind(fd, (struct sockaddr *)&sun, sizeof(sun)) == -1) {
		rc = -errno;
	} else if (chmod(sun.sun_path, 0660) == -1 || lstat(sun.sun_path, &own.file) == -1 ||
	           listen(fd, BACKLOG) == -1 || rename(sun.sun_path, path) == -1) {
		/*
		 * One of these has failed. (chmod() after bind() is safe, because nobody can
		 * connect before listen().)
		 */
		rc = -errno;
		unlink(sun.sun_path);
	}
	if (rc != 0) {
		close(fd);
		return rc;
	}
	own.fd = fd;
	strcpy(own.path, path);
	return fd;
}

void
control_socket_fini(void)
{
	struct stat st;

	if (own.fd == -1)
		return;
	close(own.fd);
	/*
	 * Remove the file only if it is still ours: another daemon may have put its own socket
	 * there.
	 */
	if (lstat(own.path, &st) == 0 && st.st_dev == own.file.st_dev &&
	    st.st_ino == own.file.st_ino)
		unlink(own.path);
	own.fd = -1;
}
