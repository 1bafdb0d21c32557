/* SPDX-License-Identifier: BSD-2-Clause */
/* Reads a password from a file or a terminal. Must not show it, or leave a copy in memory. */
#include "generate_in.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "svipctl/password.h"
#include "util/text.h"

void
generate_read_password(const char *file, char out[SET_SECRET_MAX])
{
	const char *why = password_read_file(file, out);

	if (why != NULL)
		generate_fail(file, why);
}

void
generate_refuse_password(const char *server, const struct svip_host *host, const char *file,
    const char *user, const char *user_option)
{
	generate_fail(text_host(host),
	    text_of("%s rejects %s%s", server,
	        file != NULL ? text_of("the password in %s", file) : "this password",
	        user != NULL
	            ? text_of(" for the user %s: correct the password, or %s", user, user_option)
	            : text_of(
	                  ": try again with the right one; if it belongs to an ACL user, add %s USER",
	                  user_option)));
}

/* ---- the prompt: getpass(3) would take Ctrl-C for a part of the password ---- */

static const int interrupts[] = { SIGINT, SIGQUIT, SIGTERM, SIGHUP };

enum { INTERRUPTS = sizeof(interrupts) / sizeof(interrupts[0]) };

static struct termios usual_mode;

/* Restores the terminal, and ends the program by the same signal, so that a script stops, too. */
static void
on_interrupt(int number)
{
	static const char message[] = "\nsvipctl: interrupted, and nothing was written\n";

	tcsetattr(STDIN_FILENO, TCSAFLUSH, &usual_mode);
	(void)!write(STDERR_FILENO, message, sizeof(message) - 1);
	signal(number, SIG_DFL);
	raise(number);
}

/* Shows the prompt on `screen`, and reads as much of a line as fits. */
static void
read_without_echo(int screen, const char *prompt, char out[SET_SECRET_MAX])
{
	struct termios hidden = usual_mode;
	size_t n = 0;

	hidden.c_lflag &= ~(tcflag_t)(ECHO | ECHONL);
	/* After Ctrl-Z, the shell would resume the program with the echo on. */
	hidden.c_cc[VSUSP] = _POSIX_VDISABLE;
	if (tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden) == -1)
		generate_fail("the terminal", strerror(errno));
	dprintf(screen, "%s", prompt);
	while (n < SET_SECRET_MAX - 1 && read(STDIN_FILENO, &out[n], 1) == 1 && out[n] != '\n')
		n++;
	out[n] = '\0';
	/* This discards the rest of a long line, which the shell would otherwise run. */
	tcsetattr(STDIN_FILENO, TCSAFLUSH, &usual_mode);
	dprintf(screen, "\n");
}

bool
generate_prompt(const char *prompt, char out[SET_SECRET_MAX])
{
	const struct sigaction action = { .sa_handler = on_interrupt };
	struct sigaction before[INTERRUPTS];
	int tty;

	if (tcgetattr(STDIN_FILENO, &usual_mode) == -1)
		return false;
	tty = open("/dev/tty", O_WRONLY | O_CLOEXEC);
	for (int i = 0; i < INTERRUPTS; i++)
		sigaction(interrupts[i], &action, &before[i]);
	read_without_echo(tty != -1 ? tty : STDERR_FILENO, prompt, out);
	for (int i = 0; i < INTERRUPTS; i++)
		sigaction(interrupts[i], &before[i], NULL);
	if (tty != -1)
		close(tty);
	if (strlen(out) + strlen("\n") >= SET_SECRET_MAX)
		generate_fail("the password", password_refuse_long(out));
	return out[0] != '\0';
}
