/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Parses a file into blocks, keys and values. It continues after an error, so that all errors are
 * reported: a truncated file, duplicate keys, ambiguous syntax. Does not validate the values.
 */
#include <stdlib.h>
#include <string.h>

#include "conf_in.h"

/* Reports an error and marks the entry as unusable. */
#define spoil(p, e, at, ...) (conf_fault((p)->l, at, __VA_ARGS__), (e)->state = CONF_SPOILT)

const char *
conf_block_words(const struct conf_block *b)
{
	return *b->title == '\0' ? b->at.name : text_of("%s \"%s\"", b->at.name, b->title);
}

/* Marks a key as misspelt, so that it is not also reported as missing. Does nothing for -1. */
static void
misspelt(struct conf_parse *p, int key)
{
	if (key >= 0 && p->block->entry[key].state == CONF_MISSING)
		p->block->entry[key].state = CONF_MISSPELT;
}

static void
unknown(struct conf_parse *p, struct conf_at at, const char *what)
{
	/* Search for a suggestion only if the report still has room for this error. */
	bool told = p->l->report->n_faults < CONF_FAULTS_MAX;
	const char *instead = conf_key_instead(at.name);
	const char *guess = instead != NULL ? instead : told ? conf_key_guess(at.name) : NULL;

	if (instead != NULL && *instead == '\0')
		conf_fault(
		    p->l, at, "is a keepalived keyword with no equivalent in svipd: remove it");
	else if (instead != NULL)
		conf_fault(p->l, at, "is a keepalived keyword; svipd uses \"%s\"", instead);
	else if (guess != NULL)
		conf_fault(p->l, at, "unknown %s, did you mean \"%s\"?", what, guess);
	else
		conf_fault(p->l, at, "unknown %s; see svipd.conf(5)", what);
	misspelt(p, guess == NULL ? -1 : conf_key_find(guess, p->block->where));
}

static void
misplaced(struct conf_parse *p, struct conf_at at, unsigned where)
{
	const char *belongs = "belongs outside of all blocks";

	if ((where & CONF_GLOBAL) == 0)
		belongs = text_of("belongs in %s %s block", where == CONF_VIP ? "a" : "the",
		    conf_block_name(where));
	if (p->block == &p->l->global)
		conf_fault(p->l, at, "%s", belongs);
	else
		conf_fault(p->l, at, "%s; this is in %s, which begins at line %d", belongs,
		    conf_block_words(p->block), p->block->at.line);
}

/* Returns the entry for a key's values. For a rejected key it reports why, and returns a dummy. */
static struct conf_entry *
new_entry(struct conf_parse *p, struct conf_at at)
{
	int n, i = conf_key_find(at.name, p->block->where);
	const struct conf_key *key = i < 0 ? NULL : &conf_keys(&n)[i];
	struct conf_entry *e = i < 0 ? NULL : &p->block->entry[i];

	p->nowhere = (struct conf_entry){ .state = CONF_SPOILT, .at = at };
	if (key == NULL && conf_block_kind(at.name) != 0)
		conf_fault(p->l, at, "is a block, without '=':  %s {",
		    conf_block_kind(at.name) == CONF_VIP ? "vip \"NAME\"" : at.name);
	else if (key == NULL)
		unknown(p, at, "key");
	else if ((key->where & p->block->where) == 0)
		misplaced(p, at, key->where);
	else if (e->state >= CONF_GIVEN)
		conf_fault(p->l, at, "given twice, first at %s: remove one of them",
		    conf_place(p->l, at, e->at));
	else {
		*e = (struct conf_entry){ .state = CONF_GIVEN, .at = at, .key = key };
		return e;
	}
	return &p->nowhere;
}

/* Adds the current token to the entry's values. */
static void
add_value(struct conf_parse *p, struct conf_entry *e)
{
	struct conf_at at = conf_token_at(p, e->at.name, p->line);
	struct conf_value *v = NULL;

	if (p->spoilt)
		e->state = CONF_SPOILT;
	if (e->state == CONF_SPOILT)
		return;
	if (e->n > 0 && e->n == e->key->list)
		spoil(p, e, at, "\"%s\" exceeds the maximum of %d entries", p->text, e->n);
	else if ((v = realloc(e->value, (size_t)(e->n + 1) * sizeof(*v))) == NULL)
		spoil(p, e, at, "out of memory");
	if (v == NULL)
		return;
	v[e->n++] = (struct conf_value){ at, e->key, p->text };
	e->value = v;
}

/*
 * Returns true if the current word must begin a new statement, so the list before it was not
 * closed.
 */
static bool
begins_statement(const struct conf_parse *p)
{
	size_t len;
	char next = charset_char(p->at + strspn(p->at, " \t"), &len);

	return p->kind == TOKEN_WORD &&
	       (next == '=' || next == '{' || (conf_block_kind(p->text) != 0 && next == '"'));
}

/* Reads a list, starting at its '{'. After an error it only looks for the list's end. */
static void
read_list(struct conf_parse *p, struct conf_entry *e)
{
	struct conf_at at = conf_token_at(p, e->at.name, p->line);
	bool comma = true;

	for (conf_token_next(p); p->kind != '}'; conf_token_next(p)) {
		if (p->kind == TOKEN_END || begins_statement(p)) {
			if (e->state != CONF_SPOILT)
				spoil(p, e, at,
				    "the list that begins here is not closed: '}' is missing%s",
				    p->kind == TOKEN_END ? " (was the file cut off?)" : "");
			return;
		}
		if (p->kind == TOKEN_BAD)
			e->state = CONF_SPOILT;
		else if (e->state != CONF_SPOILT &&
		         (comma ? !conf_token_is_text(p) : p->kind != ','))
			spoil(p, e, conf_token_at(p, at.name, p->line),
			    comma
			        ? "a value is expected in the list that begins at line %d"
			        : "',' is missing in the list that begins at line %d, before \"%s\"",
			    at.line,
			    conf_token_is_text(p) ? p->text
			                          : (const char[]){ (char)p->kind, '\0' });
		else if (conf_token_is_text(p))
			add_value(p, e);
		comma = p->kind == ',';
	}
	conf_token_next(p);
}

/* Reads a value or list, starting at the '='. It must begin on the same line. */
static void
read_value(struct conf_parse *p, struct conf_entry *e)
{
	int line = p->line;

	conf_token_next(p);
	if (p->line != line || !(conf_token_is_text(p) || p->kind == '{' || p->kind == TOKEN_BAD)) {
		spoil(p, e, conf_token_at(p, e->at.name, line), "the value is missing after '='");
		if (p->kind != '}')
			conf_token_recover(p, line);
	} else if (p->kind == '{') {
		if (e->key != NULL && e->key->list == 0)
			spoil(p, e, e->at, "takes one value, not a list");
		read_list(p, e);
	} else {
		if (conf_token_is_text(p))
			add_value(p, e);
		else
			e->state = CONF_SPOILT;
		conf_token_next(p);
	}
}

static struct conf_block *
new_vip(struct conf_parse *p, struct conf_at at, const char *title)
{
	struct conf_block *b = NULL, **end = &p->l->vip;

	while (*end != NULL && title != NULL && strcmp((*end)->title, title) != 0)
		end = &(*end)->next;
	if (title == NULL)
		conf_fault(
		    p->l, at, "a name is missing:  vip \"NAME\" {  (as in \"sentinel monitor\")");
	else if (*end != NULL)
		conf_fault(p->l, at, "\"%s\" is given twice, first at %s: merge the two blocks",
		    title, conf_place(p->l, at, (*end)->at));
	else if (p->l->n_vips == SVIP_INSTANCES_MAX)
		conf_fault(p->l, at, "more than %d blocks", SVIP_INSTANCES_MAX);
	else if ((b = calloc(1, sizeof(*b))) == NULL)
		conf_fault(p->l, at, "out of memory");
	if (b == NULL)
		return NULL;
	b->where = CONF_VIP;
	b->at = at;
	b->title = title;
	p->l->n_vips++;
	*end = b;
	return b;
}

/* Returns the block that is being opened, or NULL if it is rejected. `title` may be NULL. */
static struct conf_block *
new_block(struct conf_parse *p, struct conf_at at, const char *title)
{
	unsigned kind = conf_block_kind(at.name);
	struct conf_block *b = kind == CONF_ARP ? &p->l->arp : &p->l->tls;

	if (kind == CONF_VIP)
		return new_vip(p, at, title);
	if (title != NULL) {
		conf_fault(p->l, at, "takes no name:  %s {", at.name);
	} else if (b->at.line > 0) {
		conf_fault(p->l, at, "given twice, first at %s: merge the two blocks",
		    conf_place(p->l, at, b->at));
	} else {
		b->at = at;
		return b;
	}
	return NULL;
}

static const char never_closed[] =
    "the block that begins here is never closed: '}' is missing (was the file cut off?)";

/* Skips a rejected block, starting at its '{'. */
static void
skip_block(struct conf_parse *p, struct conf_at at)
{
	int depth = 0;

	do {
		depth += (p->kind == '{') - (p->kind == '}');
		conf_token_next(p);
	} while (depth > 0 && p->kind != TOKEN_END);
	if (depth > 0)
		conf_fault(p->l, at, "%s", never_closed);
}

/* Enters a block, starting at its '{'. A rejected block is skipped. */
static void
open_block(struct conf_parse *p, struct conf_at at, const char *title, bool spoilt)
{
	struct conf_block *b = NULL;

	if (conf_block_kind(at.name) == 0) {
		unknown(p, at, "block");
	} else if (p->block != &p->l->global) {
		conf_fault(p->l, at, "is inside %s, which begins at line %d: is its '}' missing?",
		    conf_block_words(p->block), p->block->at.line);
		p->block = &p->l->global;
	}
	if (conf_block_kind(at.name) != 0 && !spoilt)
		b = new_block(p, at, title);
	if (b == NULL) {
		p->l->n_refused++;
		skip_block(p, at);
		return;
	}
	p->block = b;
	conf_token_next(p);
}

/* Reads one assignment, or the opening of a block, starting at its first word. */
static void
statement(struct conf_parse *p)
{
	struct conf_at at = conf_token_at(p, p->text, p->line);
	int line = p->line, key = conf_key_find(p->text, p->block->where);
	const char *title = NULL;
	struct conf_entry *e;
	bool spoilt = false;

	if (p->spoilt) {
		conf_token_recover(p, line);
		return;
	}
	conf_token_next(p);
	if (p->kind == '=') {
		read_value(p, new_entry(p, at));
		return;
	}
	if (p->kind == '{' && key >= 0) {
		e = new_entry(p, at);
		spoil(p, e, at, "'=' is missing before '{'");
		read_list(p, e);
		return;
	}
	if (conf_token_is_text(p) && p->line == line) {
		title = p->text;
		spoilt = p->spoilt;
		conf_token_next(p);
	}
	if (p->kind == '{') {
		open_block(p, at, title, spoilt);
		return;
	}
	if (key < 0 && conf_key_instead(at.name) != NULL)
		unknown(p, at, "key");
	else if (p->kind != TOKEN_BAD && !spoilt && key >= 0 && title != NULL)
		conf_fault(
		    p->l, at, "neither '=' nor '{' follows: write  %s = \"%s\"", at.name, title);
	else if (p->kind != TOKEN_BAD && !spoilt)
		conf_fault(p->l, at, "neither '=' nor '{' follows%s",
		    key < 0 ? "; a value of several words needs quotes" : "");
	misspelt(p, key);
	conf_token_recover(p, line);
}

void
conf_parse(struct conf_loader *l, int file)
{
	const struct conf_file *f = &l->file[file];
	struct conf_parse p = {
		.l = l,
		.file = file,
		.at = f->text,
		.at_line = 1,
		.words = f->text + f->size + 1,
		.block = &l->global,
	};

	for (conf_token_next(&p); p.kind != TOKEN_END;) {
		if (p.kind == TOKEN_WORD) {
			statement(&p);
		} else if (p.kind == TOKEN_BAD) {
			conf_token_next(&p);
		} else if (p.kind == '}') {
			if (p.block == &l->global)
				conf_fault(l, conf_token_at(&p, NULL, p.line),
				    "this '}' has no matching '{'");
			p.block = &l->global;
			conf_token_next(&p);
		} else {
			if (!p.spoilt)
				conf_fault(l, conf_token_at(&p, NULL, p.line),
				    "a key or the name of a block is expected here");
			conf_token_recover(&p, p.line);
		}
	}
	if (p.block != &l->global)
		conf_fault(l, conf_token_at(&p, conf_block_words(p.block), p.block->at.line), "%s",
		    never_closed);
}
