/* SPDX-License-Identifier: BSD-2-Clause */
/* Reads a password from a file or a terminal. Must not show it, or leave a copy in memory. */
#include "password.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "util/charset.h"
#include "util/text.h"

const char *
password_refuse_long(char password[SET_SECRET_MAX])
{
	explicit_bzero(password, SET_SECRET_MAX);
	return text_of(
	    "is too long: svipd reads a password file of at most %d bytes, including the line ending; give svipd an ACL user with a shorter password",
	    SET_SECRET_MAX - 1);
}

void
password_hash(const char *password, char out[PASSWORD_HASH_SIZE])
{
	unsigned char hash[crypto_hash_sha256_BYTES];

	crypto_hash_sha256(hash, (const unsigned char *)password, strlen(password));
	sodium_bin2hex(out, PASSWORD_HASH_SIZE, hash, sizeof(hash));
}

const char *
password_read_file(const char *file, char out[SET_SECRET_MAX])
{
	FILE *f = fopen(file, "re");
	const char *why;
	size_t n = 0;

	if (f == NULL)
		return strerror(errno);
	/* Read without a stdio buffer, which would keep a copy of the password. */
	if (setvbuf(f, NULL, _IONBF, 0) == 0)
		n = fread(out, 1, SET_SECRET_MAX, f);
	why = ferror(f) != 0 ? strerror(errno) : "is empty";
	fclose(f);
	if (n == 0)
		return why;
	if (n == SET_SECRET_MAX)
		return password_refuse_long(out);
	out[n] = '\0';
	why = charset_fault(file, out, n);
	if (why != NULL)
		return why;
	charset_text(out, n);
	out[strcspn(out, "\r\n")] = '\0';
	if (out[0] != '\0')
		return NULL;
	explicit_bzero(out, SET_SECRET_MAX);
	return "has an empty first line: the password must be on the first line";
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

/* Shows the prompt on `screen`, and reads as much of a line as fits. Returns 0 or an errno. */
static int
read_without_echo(int screen, const char *prompt, char out[SET_SECRET_MAX])
{
	struct termios hidden = usual_mode;
	size_t n = 0;

	hidden.c_lflag &= ~(tcflag_t)(ECHO | ECHONL);
	/* After Ctrl-Z, the shell would resume the program with the echo on. */
	hidden.c_cc[VSUSP] = _POSIX_VDISABLE;
	if (tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden) == -1)
		return errno;
	dprintf(screen, "%s", prompt);
	while (n < SET_SECRET_MAX - 1 && read(STDIN_FILENO, &out[n], 1) == 1 && out[n] != '\n')
		n++;
	out[n] = '\0';
	/* This discards the rest of a long line, which the shell would otherwise run. */
	tcsetattr(STDIN_FILENO, TCSAFLUSH, &usual_mode);
	dprintf(screen, "\n");
	return 0;
}

const char *
password_prompt(const char *prompt, char out[SET_SECRET_MAX])
{
	const struct sigaction action = { .sa_handler = on_interrupt };
	struct sigaction before[INTERRUPTS];
	int tty, error;

	out[0] = '\0';
	if (tcgetattr(STDIN_FILENO, &usual_mode) == -1)
		return NULL;
	tty = open("/dev/tty", O_WRONLY | O_CLOEXEC);
	for (int i = 0; i < INTERRUPTS; i++)
		sigaction(interrupts[i], &action, &before[i]);
	error = read_without_echo(tty != -1 ? tty : STDERR_FILENO, prompt, out);
	for (int i = 0; i < INTERRUPTS; i++)
		sigaction(interrupts[i], &before[i], NULL);
	if (tty != -1)
		close(tty);
	if (error != 0)
		return text_of("cannot be read from the terminal: %s", strerror(error));
	return strlen(out) + strlen("\n") >= SET_SECRET_MAX ? password_refuse_long(out) : NULL;
}
