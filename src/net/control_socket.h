/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Creates and removes the control socket's file. ctl_server.h handles its connections.
 */
#ifndef NET_CONTROL_SOCKET_H
#define NET_CONTROL_SOCKET_H

/*
 * The size limit of the socket's path, with the NUL. It leaves room in sun_path for the suffix
 * ".new".
 */
enum { CONTROL_PATH_MAX = 100 };

/*
 * Listens at `path`, with mode 0660. The socket is renamed into place once it is listening. That
 * replaces an old socket, but no other file (-EEXIST). A process can have only one. Returns the
 * descriptor, or -errno (-ENAMETOOLONG: see CONTROL_PATH_MAX).
 */
int control_socket_init(const char *path);

/* Closes the socket and removes its file, unless another daemon has replaced that. */
void control_socket_fini(void);

#endif
