/* SPDX-License-Identifier: BSD-2-Clause */
/* Takes netlink messages apart. Must not trust a length that it has not checked. */
#include "nl_msg.h"

#include <libmnl/libmnl.h>
#include <string.h>

enum { ERRNO_MAX = 4095 }; /* MAX_ERRNO in the kernel's include/linux/err.h */

struct nlmsghdr *
nl_put(void *out, uint16_t type, uint16_t flags, uint32_t seq, const void *head, size_t len)
{
	struct nlmsghdr *nlh = mnl_nlmsg_put_header(out);

	nlh->nlmsg_type = type;
	nlh->nlmsg_flags = NLM_F_REQUEST | flags;
	nlh->nlmsg_seq = seq;
	memcpy(mnl_nlmsg_put_extra_header(nlh, len), head, len);
	return nlh;
}

const struct nlmsghdr *
nl_next(const void **in, size_t *left)
{
	const struct nlmsghdr *nlh = *in;
	size_t step;

	/* Check the length here, because libmnl's own check converts it to an int. */
	if (*left < sizeof(*nlh) || nlh->nlmsg_len < sizeof(*nlh) || nlh->nlmsg_len > *left)
		return NULL;
	step = MNL_ALIGN(nlh->nlmsg_len) < *left ? MNL_ALIGN(nlh->nlmsg_len) : *left;
	*in = (const char *)*in + step;
	*left -= step;
	return nlh;
}

void
nl_attrs(const void *in, size_t len, const struct nlattr *attr[NL_TYPES])
{
	const char *end = (const char *)in + len;

	memset(attr, 0, NL_TYPES * sizeof(*attr));
	for (const struct nlattr *a = in; mnl_attr_ok(a, (int)(end - (const char *)a));
	     a = mnl_attr_next(a)) {
		if (mnl_attr_get_type(a) < NL_TYPES)
			attr[mnl_attr_get_type(a)] = a;
	}
}

const void *
nl_read(const struct nlmsghdr *nlh, size_t len, const struct nlattr *attr[NL_TYPES])
{
	if (mnl_nlmsg_get_payload_len(nlh) < len)
		return NULL;
	nl_attrs(
	    mnl_nlmsg_get_payload_offset(nlh, len), mnl_nlmsg_get_payload_len(nlh) - len, attr);
	return mnl_nlmsg_get_payload(nlh);
}

const struct nlattr *
nl_inside(const struct nlattr *outer, int type)
{
	const struct nlattr *attr[NL_TYPES];

	if (outer == NULL)
		return NULL;
	nl_attrs(mnl_attr_get_payload(outer), mnl_attr_get_payload_len(outer), attr);
	return attr[type];
}

bool
nl_get(const struct nlattr *attr, void *to, size_t len)
{
	if (attr == NULL || mnl_attr_get_payload_len(attr) != len)
		return false;
	memcpy(to, mnl_attr_get_payload(attr), len);
	return true;
}

bool
nl_get_addr(const struct nlattr *attr, struct svip_addr *a)
{
	uint8_t bytes[16];
	int family = nl_get(attr, bytes, 4) ? 4 : nl_get(attr, bytes, 16) ? 6 : 0;

	if (family != 0)
		*a = svip_addr_make(family, bytes);
	return family != 0;
}

bool
nl_error(const struct nlmsghdr *nlh, int *error)
{
	const int *told = mnl_nlmsg_get_payload(nlh);

	if (mnl_nlmsg_get_payload_len(nlh) < sizeof(*told) || *told > 0 || *told < -ERRNO_MAX)
		return false;
	*error = -*told;
	return true;
}
