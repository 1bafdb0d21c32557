/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Splits the text of a file into words and punctuation, and reports invalid tokens. Knows nothing
 * of keys or grammar.
 */
#include <string.h>

#include "conf_in.h"

struct conf_at
conf_token_at(const struct conf_parse *p, const char *name, int line)
{
	return (struct conf_at){ name, p->file, line };
}

static bool
begins(const char *at, const char *with)
{
	return strncmp(at, with, strlen(with)) == 0;
}

/* Returns true if c is allowed in an unquoted word. */
static bool
is_plain(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
	       (c != '\0' && strchr("_.:/%@[]-", c) != NULL);
}

/* Returns why the character at `at` is not allowed in a word or quoted text, or NULL if it is. */
static const char *
text_fault(const char *at, bool quoted)
{
	if (begins(at, "${"))
		return "variables are not expanded: write the value itself instead of ${";
	if (quoted && *at == '\\')
		return "a backslash has no meaning in a value: remove it";
	if (quoted)
		return (unsigned char)*at >= ' ' && *at != 0x7f
		           ? NULL
		           : "the quoted text contains a control character: remove it";
	if (begins(at, "//") || begins(at, "/*"))
		return "a comment marker inside a word is ambiguous: quote the word, or put a space before the comment";
	if (*at == ';')
		return "statements do not end with ';': remove it, or quote the word";
	if (!is_plain(*at))
		return "a word with non-ASCII characters must be quoted";
	return NULL;
}

/*
 * Copies an unquoted word (`quote` is '\0'), or the text up to `quote`. Unicode look-alikes are
 * replaced by ASCII unless as_is is set. Returns the character that ends the text.
 */
static char
copy_text(struct conf_parse *p, char quote, bool as_is)
{
	char *to = p->words, c;
	size_t len = 1;

	for (;; p->at += len) {
		c = as_is ? *p->at : charset_char(p->at, &len);
		if (*p->at == '\0' || c == '\n' ||
		    (quote != '\0' ? c == quote
		                   : c != '\0' && strchr(" \t\r#\"'={},()+", c) != NULL))
			break;
		if (c == *p->at) {
			memcpy(to, p->at, len);
			to += len;
		} else if (c != '\0') {
			*to++ = c;
		}
	}
	*to = '\0';
	p->text = p->words;
	p->words = to + 1;
	return *p->at == '\0' ? '\0' : c;
}

/* Returns true if the text has a Unicode look-alike of this quote character. */
static bool
has_alike(const char *text, char quote)
{
	for (size_t len; *text != '\0'; text += len) {
		if (charset_char(text, &len) == quote)
			return true;
	}
	return false;
}

/* Reads a word or a quoted text as the current token. */
static void
read_text(struct conf_parse *p)
{
	size_t len, size;
	const char *why = NULL, *begin;
	char c = charset_char(p->at, &len);
	bool quoted = c == '"' || c == '\'', as_is = quoted && c == *p->at, open;

	p->kind = quoted ? TOKEN_QUOTED : TOKEN_WORD;
	begin = p->at += quoted ? len : 0;
	open = copy_text(p, quoted ? c : '\0', as_is) != c && quoted;
	size = strlen(p->text);
	for (size_t i = 0; i < size && why == NULL; i++)
		why = text_fault(p->text + i, quoted);
	if (quoted && !open) {
		charset_char(p->at, &len);
		p->at += len;
	}
	if (as_is && (open || is_plain(*p->at)) && has_alike(p->text, c)) {
		open = true;
		why = "a curly quote can't close a string opened with a straight quote";
	} else if (open) {
		why = "the quote that begins here is not closed on its line";
	} else if (why == NULL && size > CONF_WORD_MAX) {
		why = text_of("%s is longer than %d bytes", quoted ? "the quoted text" : "the word",
		    CONF_WORD_MAX);
	}
	p->spoilt = why != NULL;
	if (why != NULL)
		conf_fault(p->l, conf_token_at(p, NULL, p->line), "%s (\"%.40s\")", why, p->text);
	/*
	 * After an unclosed quote, resume at a '}' on this line: it probably closes a list or
	 * block.
	 */
	if (open) {
		p->at = begin + strcspn(begin, "}\n");
		size = size < (size_t)(p->at - begin) ? size : (size_t)(p->at - begin);
		p->words = p->words - strlen(p->text) + size;
		p->words[-1] = '\0';
	}
}

/* Skips a C-style block comment. */
static void
skip_comment(struct conf_parse *p)
{
	const char *end = strstr(p->at + 2, "*/");

	if (end == NULL)
		conf_fault(p->l, conf_token_at(p, NULL, p->at_line),
		    "the comment that begins here is never closed: \"*/\" is missing");
	end = end == NULL ? strchr(p->at, '\0') : end + 2;
	for (; p->at < end; p->at++)
		p->at_line += *p->at == '\n';
}

/* Skips a comment that goes to the end of its line. */
static void
skip_remark(struct conf_parse *p)
{
	size_t len = strcspn(p->at, "\r\n");

	if (p->at[len] == '\r' && strchr("\r\n", p->at[len + 1]) == NULL)
		conf_say(p->l, CONF_WARNING, conf_token_at(p, NULL, p->at_line),
		    "the comment contains a carriage return: the rest of this line is ignored");
	p->at += strcspn(p->at, "\n");
}

static void
skip_blanks(struct conf_parse *p)
{
	for (size_t len;;) {
		char c = charset_char(p->at, &len);

		if (c == '\n')
			p->at_line++;
		/*
		 * Skip white space and invisible characters. For those c is '\0', which strchr()
		 * matches.
		 */
		if (len > 0 && strchr(" \t\r\n", c) != NULL)
			p->at += len;
		else if (c == '#' || begins(p->at, "//"))
			skip_remark(p);
		else if (begins(p->at, "/*"))
			skip_comment(p);
		else
			return;
	}
}

/* Reports a character that cannot begin a token, and skips the rest of its line. */
static void
refuse_byte(struct conf_parse *p)
{
	struct conf_at at = conf_token_at(p, NULL, p->line);
	size_t len;

	charset_code(p->at, &len);
	if (begins(p->at, "+="))
		conf_fault(p->l, at, "\"+=\" is not supported: write one list with '='");
	else if (*p->at == '(' || *p->at == ')')
		conf_fault(
		    p->l, at, "unexpected '%c': include is written  include = \"FILE\"", *p->at);
	else if (begins(p->at, "${") || *p->at == ';')
		conf_fault(p->l, at, "%s", text_fault(p->at, false));
	else if (*p->at == '!')
		conf_fault(p->l, at, "unexpected '!': a comment begins with '#'");
	else if ((unsigned char)*p->at > ' ' && *p->at != 0x7f)
		conf_fault(p->l, at, "unexpected '%.*s'", (int)len, p->at);
	else
		conf_fault(p->l, at, "unexpected byte 0x%02x: is this a text file?",
		    (unsigned)(unsigned char)*p->at);
	p->at += strcspn(p->at, "\n");
	p->kind = TOKEN_BAD;
}

void
conf_token_next(struct conf_parse *p)
{
	size_t len;
	char c;

	skip_blanks(p);
	c = charset_char(p->at, &len);
	p->line = p->at_line;
	p->spoilt = false;
	if (*p->at == '\0' || conf_report_full(p->l->report))
		p->kind = TOKEN_END;
	else if (strchr("{}=,", *p->at) != NULL)
		p->kind = *p->at++;
	else if (c == '"' || c == '\'' || is_plain(c))
		read_text(p);
	else
		refuse_byte(p);
}

bool
conf_token_is_text(const struct conf_parse *p)
{
	return p->kind == TOKEN_WORD || p->kind == TOKEN_QUOTED;
}

void
conf_token_recover(struct conf_parse *p, int line)
{
	if (p->kind == TOKEN_END || p->line != line)
		return;
	p->at += strcspn(p->at, "\n");
	conf_token_next(p);
}
