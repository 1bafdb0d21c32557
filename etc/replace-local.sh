# SPDX-License-Identifier: BSD-2-Clause
# shellcheck shell=sh disable=SC2317
# Replaces the files that "make install" has put under /usr/local, because they would take precedence over the package's.
# The programs become symbolic links, because scripts, cron jobs and Sentinel may use their paths.
# The old process keeps running until the package's svipd takes over its addresses.
replace_local()
{
	[ -x /usr/local/sbin/svipd ] && [ ! -L /usr/local/sbin/svipd ] || return 0
	echo "svipd: replacing the files that 'make install' put under /usr/local"
	for link in sbin/svipd bin/svipctl libexec/svipd/client-reconfig; do
		program=/usr/bin/svipctl
		[ $link != sbin/svipd ] || program=/usr/sbin/svipd
		[ ! -e /usr/local/$link ] || ln -sf $program /usr/local/$link
	done
	for file in lib/systemd/system/svipd.service lib/systemd/system/svipd-stop.service lib/systemd/system/svipd-edits@.service \
	    lib/sysusers.d/svipd.conf lib/tmpfiles.d/svipd.conf libexec/svipd/stop-or-leave \
	    share/man/man8/svipd.8 share/man/man8/svipctl.8 share/man/man5/svipd.conf.5 share/doc/svipd \
	    share/bash-completion/completions/svipd share/bash-completion/completions/svipctl \
	    share/zsh/site-functions/_svipctl share/svipd; do
		rm -rf "/usr/local/${file:?}"
	done
	rm -f /usr/local/lib/systemd/system/*.service.d/svipd-stop.conf
	rm -f /usr/local/lib/systemd/system/*@.service.d/svipd.conf # an earlier name of that drop-in
	link=/etc/systemd/system/multi-user.target.wants/svipd.service
	[ ! -L $link ] || ln -sf /usr/lib/systemd/system/svipd.service $link
	for link in /etc/systemd/system/*.service.wants/svipd-edits@*.service; do
		[ ! -L "$link" ] || ln -sf /usr/lib/systemd/system/svipd-edits@.service "$link"
	done
	! grep -qs /usr/local/sbin/svipd /etc/init.d/svipd || rm /etc/init.d/svipd
}

# Removes those links after the package has been removed.
forget_local()
{
	for link in /usr/local/sbin/svipd /usr/local/bin/svipctl /usr/local/libexec/svipd/client-reconfig; do
		[ -e $link ] || rm -f $link
	done
	[ ! -d /usr/local/libexec/svipd ] || rmdir --ignore-fail-on-non-empty /usr/local/libexec/svipd
}
