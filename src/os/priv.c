/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Drops privileges with libcap-ng. Must fail rather than continue with more privileges than were
 * asked for.
 */
#include "priv.h"

#include <cap-ng.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "util/text.h"

struct identity {
	const char *name;
	uid_t uid;
	gid_t gid;
};

static bool
given(const char *text)
{
	return text != NULL && text[0] != '\0';
}

static bool
find_identity(const char *user, const char *group, struct identity *id, const char **why)
{
	const struct passwd *pw = given(user) ? getpwnam(user) : NULL;
	const struct group *gr = given(group) ? getgrnam(group) : NULL;

	if (given(user) && pw == NULL)
		return text_refuse(why, "user \"%s\" does not exist", user);
	if (given(group) && gr == NULL)
		return text_refuse(why, "group \"%s\" does not exist", group);
	*id = (struct identity){ .name = user, .uid = geteuid(), .gid = getegid() };
	if (pw != NULL)
		id->uid = pw->pw_uid;
	if (gr != NULL)
		id->gid = gr->gr_gid;
	else if (pw != NULL && geteuid() == 0)
		id->gid = pw->pw_gid;
	return true;
}

static void
choose(bool network)
{
	capng_clear(CAPNG_SELECT_BOTH);
	if (network)
		capng_updatev(
		    CAPNG_ADD, CAPNG_EFFECTIVE | CAPNG_PERMITTED, CAP_NET_ADMIN, CAP_NET_RAW, -1);
}

/*
 * Verifies with the kernel that the process has exactly the intended ids and capabilities. Returns
 * false and sets *why otherwise.
 */
static bool
verify(const struct identity *id, bool network, const char **why)
{
	uid_t ruid, euid, suid;
	gid_t rgid, egid, sgid;

	if (getresuid(&ruid, &euid, &suid) < 0 || getresgid(&rgid, &egid, &sgid) < 0)
		return text_refuse(why, "own identity: %s", strerror(errno));
	if (ruid != id->uid || euid != id->uid || suid != id->uid || rgid != id->gid ||
	    egid != id->gid || sgid != id->gid)
		return text_refuse(why,
		    "runs as uid %ld, gid %ld, which do not match `user` and `group`: under systemd they must be the unit's User= and Group=",
		    (long)euid, (long)egid);
	capng_clear(CAPNG_SELECT_BOTH);
	if (capng_get_caps_process() < 0)
		return text_refuse(why, "own capabilities: %s", strerror(EPERM));
	for (unsigned cap = 0; cap <= CAP_LAST_CAP; cap++) {
		bool wanted = network && (cap == CAP_NET_ADMIN || cap == CAP_NET_RAW);
		bool effective = capng_have_capability(CAPNG_EFFECTIVE, cap);
		bool permitted = capng_have_capability(CAPNG_PERMITTED, cap);

		if (effective != wanted || permitted != wanted ||
		    capng_have_capability(CAPNG_INHERITABLE, cap))
			return text_refuse(why, "capability %s %s after dropping privileges",
			    capng_capability_to_name(cap),
			    wanted ? "is missing" : "is still there");
	}
	return true;
}

static bool
drop_from_root(const struct identity *id, bool network, const char **why)
{
	capng_flags_t flags = network ? CAPNG_DROP_SUPP_GRP : CAPNG_INIT_SUPP_GRP;
	const unsigned needed[] = { CAP_SETUID, CAP_SETGID, CAP_NET_ADMIN, CAP_NET_RAW };
	const char *missing = NULL;
	int rc;

	/*
	 * Empty the bounding set if possible, as a second safeguard beside no_new_privs. That needs
	 * CAP_SETPCAP, which a container may lack.
	 */
	capng_clear(CAPNG_SELECT_BOTH);
	if (capng_get_caps_process() == 0 && capng_have_capability(CAPNG_EFFECTIVE, CAP_SETPCAP))
		flags |= CAPNG_CLEAR_BOUNDING;
	for (int i = network ? 3 : 1; i >= 0; i--) {
		if (!capng_have_capability(CAPNG_EFFECTIVE, needed[i]))
			missing = capng_capability_to_name(needed[i]);
	}
	choose(network);
	rc = capng_change_id((int)id->uid, (int)id->gid, flags);
	if (rc != 0 && missing != NULL)
		return text_refuse(why,
		    "the capability %s is missing; a container needs --cap-add=%s", missing,
		    missing);
	if (rc != 0)
		return text_refuse(
		    why, "cannot become %s (libcap-ng %d): %s", id->name, rc, strerror(errno));
	return true;
}

bool
priv_drop(const char *user, const char *group, bool network, const char **why)
{
	struct identity id;

	if (!find_identity(user, group, &id, why))
		return false;
	/*
	 * The ambient capabilities that systemd grants would survive an exec. Clear them first, or
	 * libcap-ng 0.8 would read them, and try to restore them after changing the user.
	 */
	if (prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0) < 0 && errno != EINVAL)
		return text_refuse(why, "ambient capabilities: %s", strerror(errno));
	if (geteuid() == 0) {
		if (!drop_from_root(&id, network, why))
			return false;
	} else if (id.uid != geteuid()) {
		return text_refuse(why, "only root can become user \"%s\"; this is uid %ld",
		    id.name, (long)geteuid());
	} else {
		choose(network);
		if (capng_apply(CAPNG_SELECT_CAPS) != 0)
			return text_refuse(why, "%s",
			    network
			        ? "CAP_NET_ADMIN and CAP_NET_RAW are needed: start as root, or with AmbientCapabilities= under systemd"
			        : "capabilities cannot be dropped");
	}
	/* Neither set-uid programs nor file capabilities may restore privileges. */
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0)
		return text_refuse(why, "no_new_privs: %s", strerror(errno));
	return verify(&id, network, why);
}

/* Returns true if a running svipd has locked this pid file. */
static bool
is_locked(const char *file)
{
	int fd = open(file, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	bool locked = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) < 0 && errno == EWOULDBLOCK;

	if (fd >= 0)
		close(fd);
	return locked;
}

bool
priv_directory(const char *file, const char *user, const char *group, const char **why)
{
	const char *slash = strrchr(file, '/');
	struct identity id;
	char path[512];
	struct stat st;
	bool there;

	if (slash == NULL || slash == file || (size_t)(slash - file) >= sizeof(path))
		return true;
	snprintf(path, sizeof(path), "%.*s", (int)(slash - file), file);
	there = mkdir(path, 0755) < 0;
	if (there && errno != EEXIST)
		return text_refuse(why, "directory %s: %s", path, strerror(errno));
	/*
	 * Leave an existing directory alone, because other programs may use it. The exception is
	 * PRIV_DIRECTORY, which may have the wrong owner: root creates it for a container's volume,
	 * and in an older image the user may have had another uid.
	 */
	if (there && (geteuid() != 0 || strcmp(path, PRIV_DIRECTORY) != 0 || !given(user) ||
	                 stat(path, &st) < 0 || (st.st_mode & S_IWOTH) != 0))
		return true;
	if (!find_identity(user, group, &id, why))
		return false;
	if (there && (st.st_uid == id.uid || is_locked(file)))
		return true;
	if (chmod(path, 0755) < 0 || chown(path, id.uid, id.gid) < 0)
		return text_refuse(why, "%s: %s%s", path, strerror(errno),
		    errno == EPERM ? "; a container needs --cap-add=chown" : "");
	return true;
}

bool
priv_drop_network(const char **why)
{
	const struct identity id = { .uid = geteuid(), .gid = getegid() };

	choose(false);
	if (capng_apply(CAPNG_SELECT_CAPS) != 0)
		return text_refuse(why, "capabilities cannot be dropped");
	return verify(&id, false, why);
}
