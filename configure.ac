dnl SPDX-License-Identifier: BSD-2-Clause
dnl The version stands here and nowhere else.
AC_PREREQ([2.69])
AC_INIT([svipd], [2.3.0])
AC_CONFIG_SRCDIR([include/svip/core.h])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_MACRO_DIRS([build-aux])
AC_REQUIRE_AUX_FILE([tap-driver.sh])
AM_INIT_AUTOMAKE([1.15 foreign subdir-objects dist-xz no-dist-gzip -Wall -Wno-portability])
AM_SILENT_RULES([yes])

# For heartbeats: major << 16 | minor << 8 | patch.
svip_version=$(echo "$PACKAGE_VERSION" | tr . ' ')
set -- $svip_version
AC_DEFINE_UNQUOTED([SVIPD_VERSION_NUMBER], [$(($[1] << 16 | $[2] << 8 | $[3]))], [the version as a number])

# The documented paths are /etc/svipd and /run/svipd, whatever the prefix is. An explicit --sysconfdir overrides that. So does a
# configuration that is already stored below the prefix.
configdir=/etc/svipd
AS_IF([test "x$sysconfdir" != 'x${prefix}/etc' || test -d "$prefix/etc/svipd"],
    [configdir='${sysconfdir}/svipd'])
AC_SUBST([configdir])
AS_CASE([$prefix], [NONE|/usr|/usr/local],
    [AS_IF([test "x$sysconfdir" = 'x${prefix}/etc'], [sysconfdir=/etc])])

# ---- programs ----
AC_PROG_CC
AS_IF([test "x$GCC" != xyes], [AC_MSG_ERROR([gcc or clang is needed])])
AC_PROG_RANLIB
AM_PROG_AR
AC_PROG_AWK
AC_PROG_SED
AC_CHECK_TOOL([NM], [nm], [:])
PKG_PROG_PKG_CONFIG
AC_SYS_LARGEFILE

# ---- options ----
AC_ARG_ENABLE([werror], [AS_HELP_STRING([--enable-werror], [warnings are errors])],
    [], [enable_werror=no])
AC_ARG_ENABLE([sanitizers],
    [AS_HELP_STRING([--enable-sanitizers], [build with address and undefined-behaviour sanitizers])],
    [], [enable_sanitizers=no])
AC_ARG_ENABLE([coverage], [AS_HELP_STRING([--enable-coverage], [build for gcov])],
    [], [enable_coverage=no])
AC_ARG_ENABLE([hardening], [AS_HELP_STRING([--disable-hardening], [without hardening flags])],
    [], [enable_hardening=yes])
AC_ARG_WITH([http], [AS_HELP_STRING([--without-http], [no metrics over HTTP, without libmicrohttpd])],
    [], [with_http=yes])
AC_ARG_WITH([openssl], [AS_HELP_STRING([--without-openssl], [no TLS to Sentinel and Redis])],
    [], [with_openssl=yes])
AC_ARG_WITH([seccomp], [AS_HELP_STRING([--without-seccomp], [no filter for system calls, without libseccomp])],
    [], [with_seccomp=yes])
AC_ARG_WITH([systemdsystemunitdir],
    [AS_HELP_STRING([--with-systemdsystemunitdir=DIR], [where the unit goes (PREFIX/lib/systemd/system)])],
    [], [with_systemdsystemunitdir='${prefix}/lib/systemd/system'])
AC_SUBST([systemdsystemunitdir], [$with_systemdsystemunitdir])

# ---- flags, each one tried ----
WARN_CFLAGS=
HARD_CFLAGS=
HARD_LDFLAGS=
SVIP_TRY_FLAG([-Wall], [WARN_CFLAGS])
SVIP_TRY_FLAG([-Wextra], [WARN_CFLAGS])
SVIP_TRY_FLAG([-Wno-unused-parameter], [WARN_CFLAGS])
SVIP_TRY_FLAG([-Wshadow], [WARN_CFLAGS])
SVIP_TRY_FLAG([-Wstrict-prototypes], [WARN_CFLAGS])
SVIP_TRY_FLAG([-Wmissing-prototypes], [WARN_CFLAGS])
SVIP_TRY_FLAG([-Wconversion], [WARN_CFLAGS])
SVIP_TRY_FLAG([-Wno-sign-conversion], [WARN_CFLAGS])
SVIP_TRY_FLAG([-Wpointer-arith], [WARN_CFLAGS])
SVIP_TRY_FLAG([-Wwrite-strings], [WARN_CFLAGS])
SVIP_TRY_FLAG([-Wvla], [WARN_CFLAGS])
SVIP_TRY_FLAG([-Wformat=2], [WARN_CFLAGS])
dnl Clang counts to -Wconversion what is meant here: assert(!"why"), and a named constant beside a double. GCC doesn't know the words.
SVIP_TRY_FLAG([-Wstring-conversion -Wno-string-conversion], [WARN_CFLAGS])
SVIP_TRY_FLAG([-Wenum-float-conversion -Wno-enum-float-conversion], [WARN_CFLAGS])
AS_VAR_IF([enable_werror], [yes], [WARN_CFLAGS="$WARN_CFLAGS -Werror"])

AS_IF([test "x$enable_hardening" = xyes && test "x$enable_sanitizers$enable_coverage" = xnono], [
	# Distributions set it themselves (dpkg-buildflags); a second value would be a warning.
	AS_CASE(["$CPPFLAGS $CFLAGS"], [*_FORTIFY_SOURCE*], [], [
		AC_CACHE_CHECK([for -D_FORTIFY_SOURCE=3], [svip_cv_fortify], [
			svip_save_cflags=$CFLAGS
			CFLAGS="$CFLAGS -Werror -O2 -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3"
			AC_LINK_IFELSE([AC_LANG_PROGRAM([[#include <string.h>]], [[]])],
			    [svip_cv_fortify=3], [svip_cv_fortify=2])
			CFLAGS=$svip_save_cflags
		])
		AS_CASE([" $CFLAGS "], [*" -O0 "*], [],
		    [HARD_CFLAGS="-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=$svip_cv_fortify"])
	])
	SVIP_TRY_FLAG([-fstack-protector-strong], [HARD_CFLAGS])
	SVIP_TRY_FLAG([-fstack-clash-protection], [HARD_CFLAGS])
	SVIP_TRY_FLAG([-fcf-protection], [HARD_CFLAGS])
	SVIP_TRY_FLAG([-fno-strict-overflow], [HARD_CFLAGS])
	SVIP_TRY_FLAG([-fPIE], [HARD_CFLAGS])
	SVIP_TRY_FLAG([-pie], [HARD_LDFLAGS])
	SVIP_TRY_FLAG([-Wl,-z,relro], [HARD_LDFLAGS])
	SVIP_TRY_FLAG([-Wl,-z,now], [HARD_LDFLAGS])
	SVIP_TRY_FLAG([-Wl,-z,noexecstack], [HARD_LDFLAGS])
])
AS_VAR_IF([enable_sanitizers], [yes], [
	SAN="-fsanitize=address,undefined -fno-sanitize-recover=undefined -fno-omit-frame-pointer"
	HARD_CFLAGS="$HARD_CFLAGS $SAN"
	HARD_LDFLAGS="$HARD_LDFLAGS $SAN"
])
AS_VAR_IF([enable_coverage], [yes], [
	# What the compiler has moved or merged can't be counted; CFLAGS come last, and usually say -O2.
	CFLAGS=$(echo "$CFLAGS" | $SED 's/-O@<:@0-9a-z@:>@*//g')
	# Threads share the counters: an increment that is lost makes a derived count negative.
	HARD_CFLAGS="$HARD_CFLAGS --coverage -fprofile-update=prefer-atomic -O0"
	HARD_LDFLAGS="$HARD_LDFLAGS --coverage"
])
# For "make check-rules": a bad index must crash. GCC checks an array that ends a struct only with bounds-strict.
BOUNDS_CFLAGS=
SVIP_TRY_FLAG([-fsanitize=bounds -fsanitize-undefined-trap-on-error], [BOUNDS_CFLAGS])
SVIP_TRY_FLAG([-fsanitize=bounds-strict -fsanitize-undefined-trap-on-error], [BOUNDS_CFLAGS])
AC_SUBST([BOUNDS_CFLAGS])
AC_SUBST([WARN_CFLAGS])
AC_SUBST([HARD_CFLAGS])
AC_SUBST([HARD_LDFLAGS])
AM_CONDITIONAL([SANITIZERS], [test "x$enable_sanitizers" = xyes])
AM_CONDITIONAL([COVERAGE], [test "x$enable_coverage" = xyes])

# ---- libraries ----
PKG_CHECK_MODULES([HIREDIS], [hiredis >= 0.14])
PKG_CHECK_MODULES([JANSSON], [jansson >= 2.13])
PKG_CHECK_MODULES([SODIUM], [libsodium >= 1.0.16])
PKG_CHECK_MODULES([MNL], [libmnl >= 1.0.4])
PKG_CHECK_MODULES([NFTNL], [libnftnl >= 1.1.5])
PKG_CHECK_MODULES([CAPNG], [libcap-ng >= 0.7.9])
AS_VAR_IF([with_http], [no], [], [PKG_CHECK_MODULES([MICROHTTPD], [libmicrohttpd >= 0.9.71])])
AM_CONDITIONAL([HTTP], [test "x$with_http" != xno])
AS_VAR_IF([with_openssl], [no], [], [PKG_CHECK_MODULES([OPENSSL], [openssl >= 3.0])])
AM_CONDITIONAL([OPENSSL], [test "x$with_openssl" != xno])
# The sanitizers make calls of their own.
AS_VAR_IF([enable_sanitizers], [yes], [with_seccomp=no])
AS_VAR_IF([with_seccomp], [no], [], [PKG_CHECK_MODULES([SECCOMP], [libseccomp >= 2.5])])
AM_CONDITIONAL([SECCOMP], [test "x$with_seccomp" != xno])
PKG_CHECK_MODULES([CMOCKA], [cmocka >= 1.1.3], [have_cmocka=yes], [have_cmocka=no])
AM_CONDITIONAL([HAVE_CMOCKA], [test "x$have_cmocka" = xyes])
# cmocka 2 deprecates assert_in_range(), but cmocka 1 lacks its successors. 2.0.1 knows only the misspelt name.
CMOCKA_CFLAGS="$CMOCKA_CFLAGS -DCMOCKA_DISABLE_DEPRECATION_WARNINGS -DCMOCKA_DISABLE_DEPRECTATION_WARNINGS"

# libev comes without a .pc file.
AC_CHECK_HEADER([ev.h], [], [AC_MSG_ERROR([ev.h is missing: install libev-dev])])
svip_save_libs=$LIBS
LIBS=
AC_SEARCH_LIBS([ev_run], [ev], [], [AC_MSG_ERROR([libev is missing])])
AC_SEARCH_LIBS([pthread_create], [pthread])
AC_SUBST([EV_LIBS], [$LIBS])
LIBS=$svip_save_libs

AC_CONFIG_FILES([Makefile])
AC_OUTPUT

AC_MSG_NOTICE([
  $PACKAGE_STRING
  compiler     $CC $CFLAGS
  warnings    $WARN_CFLAGS
  hardening   $HARD_CFLAGS $HARD_LDFLAGS
  sanitizers   $enable_sanitizers, coverage $enable_coverage
  unit tests   $have_cmocka (cmocka)
  paths        $prefix (prefix), $sysconfdir (sysconfdir)
])
