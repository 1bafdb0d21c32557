/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Parses and formats addresses, host names and ports, each with one canonical form. Does no
 * lookups, and must accept nothing ambiguous.
 */
#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <svip/types.h>

enum { LABEL_MAX = 63 }; /* RFC 1035, 2.3.4 */

#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_"

size_t
svip_addr_len(const struct svip_addr *a)
{
	return a->family == 4 ? 4 : 16;
}

struct svip_addr
svip_addr_make(int family, const void *bytes)
{
	struct svip_addr a = { .family = (uint8_t)family, .prefix = family == 4 ? 32 : 128 };

	memcpy(a.bytes, bytes, svip_addr_len(&a));
	return a;
}

bool
svip_addr_same(const struct svip_addr *a, const struct svip_addr *b)
{
	return a->family == b->family &&
	       (a->family == 0 || memcmp(a->bytes, b->bytes, svip_addr_len(a)) == 0);
}

bool
svip_addr_beside(const struct svip_addr *a, const struct svip_addr *b, const struct svip_addr *mask)
{
	if (a->family != b->family || a->family != mask->family)
		return false;
	for (size_t i = 0; i < svip_addr_len(a); i++) {
		if (((a->bytes[i] ^ b->bytes[i]) & mask->bytes[i]) != 0)
			return false;
	}
	return true;
}

bool
svip_addr_loopback(const struct svip_addr *a)
{
	static const uint8_t one[16] = { [15] = 1 };

	return a->family == 4 ? a->bytes[0] == 127 : memcmp(a->bytes, one, sizeof(one)) == 0;
}

/*
 * Parses a decimal number up to max, without sign, space or leading zero. Returns false if invalid.
 */
static bool
number(const char *text, long max, long *out)
{
	size_t len = strspn(text, DIGITS);

	if (len == 0 || text[len] != '\0' || (text[0] == '0' && len > 1))
		return false;
	*out = strtol(text, NULL, 10);
	return *out <= max;
}

static bool
parse_bare(const char *text, struct svip_addr *out)
{
	uint8_t bytes[16];
	int family = inet_pton(AF_INET, text, bytes) == 1    ? 4
	             : inet_pton(AF_INET6, text, bytes) == 1 ? 6
	                                                     : 0;

	if (family != 0)
		*out = svip_addr_make(family, bytes);
	return family != 0;
}

int
svip_addr_order(const void *a, const void *b)
{
	const struct svip_addr *x = a, *y = b;

	return x->family != y->family ? x->family - y->family
	                              : memcmp(x->bytes, y->bytes, sizeof(x->bytes));
}

bool
svip_addr_parse(const char *text, struct svip_addr *out)
{
	size_t len = strcspn(text, "/");
	char bare[INET6_ADDRSTRLEN];
	struct svip_addr a;
	long prefix;

	if (len >= sizeof(bare))
		return false;
	memcpy(bare, text, len);
	bare[len] = '\0';
	if (!parse_bare(bare, &a))
		return false;
	if (text[len] == '/') {
		if (!number(text + len + 1, a.prefix, &prefix))
			return false;
		a.prefix = (uint8_t)prefix;
	}
	*out = a;
	return true;
}

const char *
svip_addr_text(const struct svip_addr *a, bool prefix, char *out)
{
	if (a->family == 0)
		return strcpy(out, "none");
	inet_ntop(a->family == 4 ? AF_INET : AF_INET6, a->bytes, out, SVIP_TEXT_MAX);
	if (prefix)
		snprintf(strchr(out, '\0'), sizeof("/128"), "/%u", (unsigned)a->prefix);
	return out;
}

bool
svip_addr_from(const struct sockaddr *from, struct svip_addr *out)
{
	*out = (struct svip_addr){ .family = 0 };
	if (from->sa_family == AF_INET)
		*out = svip_addr_make(4, &((const struct sockaddr_in *)from)->sin_addr);
	else if (from->sa_family == AF_INET6)
		*out = svip_addr_make(6, &((const struct sockaddr_in6 *)from)->sin6_addr);
	return out->family != 0;
}

socklen_t
svip_addr_to(const struct svip_addr *a, uint16_t port, struct sockaddr_storage *out)
{
	struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)out;
	struct sockaddr_in *in = (struct sockaddr_in *)out;

	memset(out, 0, sizeof(*out));
	if (a->family == 6) {
		in6->sin6_family = AF_INET6;
		in6->sin6_port = htons(port);
		memcpy(&in6->sin6_addr, a->bytes, 16);
		return sizeof(*in6);
	}
	in->sin_family = AF_INET;
	in->sin_port = htons(port);
	memcpy(&in->sin_addr, a->bytes, 4);
	return sizeof(*in);
}

static const uint8_t mapped[12] = { [10] = 0xff, [11] = 0xff };

struct svip_addr
svip_addr_from6(const void *bytes)
{
	if (memcmp(bytes, mapped, sizeof(mapped)) == 0)
		return svip_addr_make(4, (const uint8_t *)bytes + sizeof(mapped));
	return svip_addr_make(6, bytes);
}

void
svip_addr_to6(const struct svip_addr *a, uint8_t out[16])
{
	memcpy(out, mapped, sizeof(mapped));
	memcpy(out + 16 - svip_addr_len(a), a->bytes, svip_addr_len(a));
}

/*
 * Returns true for a host name as in RFC 1123, 2.1, with underscores allowed. The last label must
 * have a letter, so that "10.0.0.300" is not a name.
 */
static bool
is_name(const char *text)
{
	for (;; text++) {
		size_t len = strcspn(text, "."); /* the length of this label */

		if (len == 0 || len > LABEL_MAX || text[0] == '-' || text[len - 1] == '-' ||
		    strspn(text, LETTERS DIGITS "-") < len)
			return false;
		if (text[len] == '\0')
			return strcspn(text, LETTERS) < len;
		text += len;
	}
}

/*
 * Validates a host name or address, and stores its canonical form in h->name, which must be all
 * zeros before. Returns false if it is invalid.
 */
static bool
set_name(const char *text, size_t len, bool v6_only, struct svip_host *h)
{
	char name[SVIP_TEXT_MAX];
	struct svip_addr a;
	bool numeric;

	if (len == 0 || len >= SVIP_HOST_MAX)
		return false;
	memcpy(name, text, len);
	name[len] = '\0';
	numeric = parse_bare(name, &a);
	if (numeric && a.family == 6) /* IPv4 text is canonical already */
		svip_addr_text(&a, false, name);
	else if (name[len - 1] == '.') /* drop the trailing dot of the DNS root */
		name[len - 1] = '\0';
	if (numeric ? v6_only && a.family != 6 : v6_only || !is_name(name))
		return false;
	for (char *p = name; *p != '\0'; p++)
		*p = (char)tolower((unsigned char)*p);
	memcpy(h->name, name, strlen(name));
	return true;
}

bool
svip_host_parse(const char *text, uint16_t port_default, struct svip_host *out)
{
	const bool brackets = text[0] == '[',
	           bare6 = !brackets && strchr(text, ':') != strrchr(text, ':');
	const char *begin = text + brackets, *end;
	struct svip_host h = { .port = port_default };
	long port;

	/*
	 * Find the end of the host. An IPv6 address without brackets cannot have a port, so it
	 * takes the whole text.
	 */
	end = begin + (bare6 ? strlen(begin) : strcspn(begin, brackets ? "]" : ":"));
	if (!set_name(begin, (size_t)(end - begin), brackets || bare6, &h) ||
	    (brackets && *end++ != ']'))
		return false;
	if (*end != '\0') {
		if (*end != ':' || !number(end + 1, UINT16_MAX, &port) || port == 0)
			return false;
		h.port = (uint16_t)port;
	}
	*out = h;
	return true;
}

const char *
svip_host_text(const struct svip_host *h, char *out)
{
	bool v6 = strchr(h->name, ':') != NULL;

	snprintf(out, SVIP_TEXT_MAX, "%s%s%s:%u", v6 ? "[" : "", h->name, v6 ? "]" : "",
	    (unsigned)h->port);
	return out;
}

bool
svip_host_same(const struct svip_host *a, const struct svip_host *b)
{
	return a->port == b->port && strcmp(a->name, b->name) == 0;
}

uint64_t
svip_hash(const void *bytes, size_t len)
{
	uint64_t h = 14695981039346656037u; /* FNV-1a */

	for (const uint8_t *at = bytes; len > 0; len--)
		h = (h ^ *at++) * 1099511628211u;
	return h;
}

uint64_t
svip_host_id(const struct svip_host *h)
{
	return svip_hash(h->name, strlen(h->name)) ^ h->port;
}

int
svip_host_order(const void *a, const void *b)
{
	const struct svip_host *x = a, *y = b;

	return strcmp(x->name, y->name) ?: x->port - y->port;
}

bool
svip_host_addr(const struct svip_host *h, struct svip_addr *out)
{
	return parse_bare(h->name, out);
}

bool
svip_host_loopback(const struct svip_host *h)
{
	static const char *const names[] = { "localhost", "localhost4", "localhost6",
		"ip6-localhost", "ip6-loopback" };
	struct svip_addr a;
	size_t len = strcspn(h->name, ".");

	if (svip_host_addr(h, &a))
		return svip_addr_loopback(&a);
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		if (strlen(names[i]) == len && memcmp(names[i], h->name, len) == 0)
			return true;
	}
	return false;
}

const char *
svip_clean(const char *in, size_t len, char *out, size_t size)
{
	size_t n = len < size - 1 ? len : size - 1;

	for (size_t i = 0; i < n; i++)
		out[i] = in[i] >= ' ' && in[i] <= '~' ? in[i] : '?';
	out[n] = '\0';
	return out;
}

const char *
svip_name_fault(const char *s)
{
	size_t n = strspn(s, LETTERS DIGITS ".-");

	if (n == 0 || s[n] != '\0')
		return "is not a name: letters, digits, '_', '.' and '-' are allowed";
	return n < SVIP_NAME_MAX ? NULL : "is longer than 63 bytes";
}
