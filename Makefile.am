# SPDX-License-Identifier: BSD-2-Clause
# The whole build, without recursion: each folder lists its own files in its local.mk.

ACLOCAL_AMFLAGS = -I build-aux

# Without a value, so that a source that says "#define _GNU_SOURCE" itself means the same.
BASE_CPPFLAGS = -I$(top_srcdir)/include -I$(top_srcdir)/src -D_GNU_SOURCE=
AM_CPPFLAGS = $(BASE_CPPFLAGS) $(HIREDIS_CFLAGS) $(JANSSON_CFLAGS) $(MNL_CFLAGS) $(NFTNL_CFLAGS) $(SODIUM_CFLAGS) \
	$(CAPNG_CFLAGS) $(MICROHTTPD_CFLAGS) $(OPENSSL_CFLAGS) $(SECCOMP_CFLAGS) $(CMOCKA_CFLAGS)
AM_CFLAGS = -std=gnu11 $(WARN_CFLAGS) $(HARD_CFLAGS)
AM_LDFLAGS = $(HARD_LDFLAGS)
ARFLAGS = cr

EXTRA_DIST =
CLEANFILES =
MOSTLYCLEANFILES =
noinst_HEADERS =
noinst_LIBRARIES =
sbin_PROGRAMS =
bin_PROGRAMS =
check_PROGRAMS =
check_SCRIPTS =
TESTS =
dist_man_MANS =
dist_doc_DATA = README.md NEWS.md COPYING
EXTRA_DIST += HACKING.md bootstrap .clang-format

include include/local.mk
include src/local.mk
include etc/local.mk
include doc/local.mk
include scripts/local.mk
include tests/local.mk

# Where the installed files are mentioned in a text.
SUBSTITUTE = $(SED) -e 's|@sbindir[@]|$(sbindir)|g' -e 's|@bindir[@]|$(bindir)|g' \
	-e 's|@configdir[@]|$(configdir)|g' -e 's|@VERSION[@]|$(VERSION)|g' \
	-e 's|@pkglibexecdir[@]|$(pkglibexecdir)|g'

# The same tarball from everybody: the commit's time (in a tarball: the tarball's), no order, owner or mode of this machine. git tells
# root nothing of somebody else's checkout, unless it is told that it may.
SOURCE_DATE_EPOCH ?= $(shell { test -e $(srcdir)/.git && git -c 'safe.directory=*' -C $(srcdir) log -1 --format=%ct; } || \
	stat -c %Y $(srcdir)/configure.ac)
am__tar = LC_ALL=C tar --format=ustar --sort=name --mtime=@$(SOURCE_DATE_EPOCH) --owner=0 --group=0 --numeric-owner \
	--mode=u=rwX,go=rX -chf - "$$tardir"
