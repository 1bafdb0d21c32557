/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Adds limits to hiredis' reader. Allocates each reply in a few large chunks, because there are
 * thousands of replies a second. A reply must not cost more time or memory than its size justifies.
 */
#include "resp_reader.h"

#include "hiredis_codec.h"

#include <stdlib.h>
#include <string.h>

enum { PIECE_LEAST = 512, ALIGN = 16 };

/* Memory for one reply, in a list of pieces. The first piece begins with the reply itself: that is
 * how resp_free() finds the list. */
struct resp_piece {
	struct resp_piece *next;
	size_t size, used;
	char bytes[] __attribute__((aligned(ALIGN)));
};

static void *
take(struct resp_reader *r, size_t size)
{
	struct resp_piece *p = r->piece, *more;
	size_t need = (size + ALIGN - 1) & ~(size_t)(ALIGN - 1);

	if (p == NULL || p->size - p->used < need) {
		size_t room = p == NULL ? PIECE_LEAST : 4 * p->size;

		if (room < need)
			room = need;
		more = malloc(sizeof(*more) + room);
		if (more == NULL)    /* GCOV_EXCL_BR_LINE: no memory */
			return NULL; /* GCOV_EXCL_LINE */
		*more = (struct resp_piece){ .size = room };
		if (p != NULL)
			p->next = more;
		r->piece = p = more;
	}
	p->used += need;
	return &p->bytes[p->used - need];
}

static void
free_pieces(struct resp_piece *p)
{
	while (p != NULL) {
		struct resp_piece *next = p->next;

		free(p);
		p = next;
	}
}

void
resp_free(void *reply)
{
	if (reply != NULL)
		free_pieces(
		    (struct resp_piece *)((char *)reply - offsetof(struct resp_piece, bytes)));
}

/*
 * Called when the next entry of the filtered list starts. Keeps the previous entry, or discards it
 * by rewinding memory and limits to its start. Returns false if too many are kept.
 */
static bool
next_entry(struct resp_reader *r)
{
	size_t unread = r->reader->len - r->reader->pos;
	redisReply *list = r->list;

	if (list->elements > RESP_LIST_KEPT && r->discard(list->element[list->elements - 1])) {
		list->elements--;
		list->integer++;
		r->piece = r->mark.piece;
		free_pieces(r->piece->next);
		r->piece->next = NULL;
		r->piece->used = r->mark.used;
		r->bytes = r->mark.bytes + unread;
		r->elements = r->mark.elements;
	}
	r->mark = (struct resp_mark){ r->piece, r->piece->used, r->bytes - unread, r->elements };
	r->too_large = ++r->elements > RESP_ELEMENTS_MAX;
	return !r->too_large;
}

static redisReply *
create(const redisReadTask *task, int type)
{
	struct resp_reader *r = task->privdata;
	redisReply *o, *parent = task->parent != NULL ? task->parent->obj : NULL;

	if (parent == NULL) { /* a new reply: the previous one's memory is the caller's */
		r->piece = NULL;
		r->list = NULL;
	} else if (parent == r->list && !next_entry(r)) {
		return NULL;
	}
	o = take(r, sizeof(*o));
	if (o == NULL)       /* GCOV_EXCL_BR_LINE: no memory */
		return NULL; /* GCOV_EXCL_LINE */
	*o = (redisReply){ .type = type };
	if (parent != NULL)
		parent->element[parent == r->list ? parent->elements++ : (size_t)task->idx] = o;
	return o;
}

static void *
create_string(const redisReadTask *task, char *str, size_t len)
{
	redisReply *o = create(task, task->type);

	if (o == NULL)
		return NULL;
	o->str = take(task->privdata, len + 1);
	if (o->str == NULL)  /* GCOV_EXCL_BR_LINE: no memory */
		return NULL; /* GCOV_EXCL_LINE */
	memcpy(o->str, str, len);
	o->str[len] = '\0';
	o->len = len;
	return o;
}

/* Allocates an array. One beyond the limits fails as if out of memory. */
static void *
create_array(const redisReadTask *task, codec_count elements)
{
	struct resp_reader *r = task->privdata;
	size_t n = elements > 0 ? (size_t)elements : 0;
	redisReply *o = create(task, task->type);
	bool filtered = r->discard != NULL && r->list == NULL && n > RESP_LIST_KEPT;
	int depth = 0;

	if (o == NULL)
		return NULL;
	/* This loop is short, because the first array that is too deep stops the reader. */
	for (const redisReadTask *t = task; t != NULL; t = t->parent)
		depth++;
	if (!filtered) /* next_entry() counts a filtered array's entries */
		r->elements += n;
	r->too_deep = depth > RESP_DEPTH_MAX;
	r->too_large = r->too_deep || n > RESP_LIST_MAX || r->elements > RESP_ELEMENTS_MAX;
	if (n > RESP_ELEMENTS_MAX)
		n = RESP_ELEMENTS_MAX;
	if (!r->too_large && n > 0)
		o->element = take(r, n * sizeof(o->element[0]));
	if (r->too_large || (n > 0 && o->element == NULL)) { /* GCOV_EXCL_BR_LINE: no memory */
		if (task->parent == NULL) /* hiredis never got this reply, so cannot free it */
			resp_free(o);
		return NULL;
	}
	if (n > 0)
		memset(o->element, 0, n * sizeof(o->element[0]));
	if (filtered)
		r->list = o;
	else
		o->elements = n;
	return o;
}

static void *
create_integer(const redisReadTask *task, long long value)
{
	redisReply *o = create(task, task->type);

	if (o != NULL)
		o->integer = value;
	return o;
}

/*
 * Creates a nil reply. It cannot use task->type, which is the type of the string or array that is
 * nil.
 */
static void *
create_nil(const redisReadTask *task)
{
	return create(task, REDIS_REPLY_NIL);
}

#if HIREDIS_MAJOR >= 1
/* Reject the types of RESP3, which svipd never asks for. */
static void *
create_double(const redisReadTask *task, double value, char *str, size_t len)
{
	return NULL;
}

static void *
create_bool(const redisReadTask *task, int value)
{
	return NULL;
}
#endif

static redisReplyObjectFunctions functions = {
	.createString = create_string,
	.createArray = create_array,
	.createInteger = create_integer,
	.createNil = create_nil,
#if HIREDIS_MAJOR >= 1
	.createDouble = create_double,
	.createBool = create_bool,
#endif
	.freeObject = resp_free,
};

bool
resp_reader_init(struct resp_reader *r)
{
	*r = (struct resp_reader){ .reader = redisReaderCreateWithFunctions(&functions) };
	if (r->reader == NULL)
		return false;
	r->reader->privdata = r;
	return true;
}

void
resp_reader_fini(struct resp_reader *r)
{
	if (r->reader != NULL)
		redisReaderFree(r->reader);
	r->reader = NULL;
}

bool
resp_reader_feed(struct resp_reader *r, const char *bytes, size_t len)
{
	r->bytes += len;
	return redisReaderFeed(r->reader, bytes, len) == REDIS_OK;
}

_Static_assert(RESP_ELEMENTS_MAX == 4096 && RESP_BYTES_MAX == 256 * 1024, "the messages below");

enum resp_result
resp_reader_next(struct resp_reader *r, struct redisReply **reply, const char **why)
{
	void *got = NULL;

	if (redisReaderGetReply(r->reader, &got) != REDIS_OK) {
		if (r->too_deep) {
			*why = "a reply has too many levels of arrays";
			return RESP_PROTOCOL;
		}
		*why = r->too_large ? "a reply exceeds svipd's limit of 4096 elements"
		                    : r->reader->errstr;
		return r->too_large ? RESP_TOO_LARGE : RESP_PROTOCOL;
	}
	if (got != NULL) {
		*reply = got;
		r->bytes = r->reader->len - r->reader->pos;
		r->elements = 0;
		return RESP_REPLY;
	}
	*why = "a reply exceeds svipd's limit of 256 kB";
	return r->bytes > RESP_BYTES_MAX ? RESP_TOO_LARGE : RESP_MORE;
}

void
resp_reader_wipe(struct resp_reader *r, const struct redisReply *reply)
{
	explicit_bzero(r->reader->buf, r->reader->pos);
	for (size_t i = 0; i < reply->elements; i++) {
		if (reply->element[i]->str != NULL)
			explicit_bzero(reply->element[i]->str, reply->element[i]->len);
	}
}
