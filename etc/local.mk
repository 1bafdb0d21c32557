# SPDX-License-Identifier: BSD-2-Clause
# The files that a host needs besides the programs. /etc/svipd/svipd.conf belongs to the administrator, and is never installed.

EXTRA_DIST += %D%/svipctl.bash %D%/svipctl.zsh %D%/svipd.service.in %D%/svipd.init.in %D%/svipd.openrc.in %D%/svipd.sysusers %D%/svipd.tmpfiles

EXTRA_DIST += %D%/Containerfile %D%/svipd.needrestart %D%/svipd-stop.service.in %D%/svipd-edits@.service.in %D%/stop-order.conf

# Packaging. Only configure.ac has the version, so "make dist" generates the files that contain it.
EXTRA_DIST += %D%/debian %D%/svipd.spec.in %D%/replace-local.sh
dist-hook: dist-packaging
dist-packaging:
	d=$(distdir)/%D%/debian && chmod -R u+w $$d && \
	for f in preinst postrm; do \
		$(SED) -i -e '/^#REPLACE-LOCAL#$$/{' -e 'r $(srcdir)/%D%/replace-local.sh' -e 'd' -e '}' $$d/svipd.$$f || exit 1; \
	done && \
	printf 'svipd (%s-1) unstable; urgency=medium\n\n  * See NEWS.md.\n\n -- %s  %s\n' $(VERSION) \
	    "$$($(SED) -n 's/^Maintainer: //p' $$d/control)" "$$(LC_ALL=C date -u -R -d @$(SOURCE_DATE_EPOCH))" >$$d/changelog
	$(SED) -e '/^@REPLACE_LOCAL[@]$$/{' -e 'r $(srcdir)/%D%/replace-local.sh' -e 'd' -e '}' \
	    -e 's|@VERSION[@]|$(VERSION)|' -e "s|@DATE[@]|$$(LC_ALL=C date -u '+%a %b %d %Y' -d @$(SOURCE_DATE_EPOCH))|" \
	    -e "s|@MAINTAINER[@]|$$($(SED) -n 's/^Maintainer: //p' $(srcdir)/%D%/debian/control)|" \
	    -e "s|@SYSUSERS[@]|$$(grep '^u' $(srcdir)/%D%/svipd.sysusers)|" $(srcdir)/%D%/svipd.spec.in >$(distdir)/%D%/svipd.spec
.PHONY: dist-packaging

examplesdir = $(docdir)/examples
dist_examples_DATA = %D%/svipd.conf %D%/bird.conf %D%/frr.conf %D%/compose.yaml
dist_examples_SCRIPTS = %D%/notify.example

ansibledir = $(examplesdir)/ansible
dist_ansible_DATA = \
	%D%/ansible/cutover.yml \
	%D%/ansible/install.yml \
	%D%/ansible/inventory.yml \
	%D%/ansible/reboot.yml \
	%D%/ansible/remove.yml \
	%D%/ansible/rollback.yml \
	%D%/ansible/tune.yml
role_defaultsdir = $(examplesdir)/ansible/roles/svipd/defaults
dist_role_defaults_DATA = %D%/ansible/roles/svipd/defaults/main.yml
role_filesdir = $(examplesdir)/ansible/roles/svipd/files
dist_role_files_SCRIPTS = %D%/ansible/roles/svipd/files/keepalived-switch
role_handlersdir = $(examplesdir)/ansible/roles/svipd/handlers
dist_role_handlers_DATA = %D%/ansible/roles/svipd/handlers/main.yml
role_metadir = $(examplesdir)/ansible/roles/svipd/meta
dist_role_meta_DATA = %D%/ansible/roles/svipd/meta/main.yml
role_tasksdir = $(examplesdir)/ansible/roles/svipd/tasks
dist_role_tasks_DATA = \
	%D%/ansible/roles/svipd/tasks/configure.yml \
	%D%/ansible/roles/svipd/tasks/cutover.yml \
	%D%/ansible/roles/svipd/tasks/drain.yml \
	%D%/ansible/roles/svipd/tasks/main.yml \
	%D%/ansible/roles/svipd/tasks/mode.yml \
	%D%/ansible/roles/svipd/tasks/package.yml \
	%D%/ansible/roles/svipd/tasks/ready.yml \
	%D%/ansible/roles/svipd/tasks/remove.yml \
	%D%/ansible/roles/svipd/tasks/rollback.yml \
	%D%/ansible/roles/svipd/tasks/running.yml \
	%D%/ansible/roles/svipd/tasks/survey.yml
role_templatesdir = $(examplesdir)/ansible/roles/svipd/templates
dist_role_templates_DATA = \
	%D%/ansible/roles/svipd/templates/obstacles.j2 \
	%D%/ansible/roles/svipd/templates/svipd.conf.j2 \
	%D%/ansible/roles/svipd/templates/unreached.j2
role_varsdir = $(examplesdir)/ansible/roles/svipd/vars
dist_role_vars_DATA = %D%/ansible/roles/svipd/vars/main.yml

dist_pkglibexec_SCRIPTS = %D%/mover-aws %D%/mover-hetzner %D%/stop-or-leave %D%/track-bgp %D%/track-gateway
dist_pkgdata_DATA = %D%/redis-files.sh %D%/shell.sh
systemdsystemunit_DATA = %D%/svipd.service %D%/svipd-stop.service %D%/svipd-edits@.service
initdir = $(sysconfdir)/init.d
init_SCRIPTS = %D%/svipd
examples_DATA = %D%/svipd.openrc
CLEANFILES += $(systemdsystemunit_DATA) %D%/svipd %D%/svipd.openrc

$(systemdsystemunit_DATA): %: $(srcdir)/%.in Makefile
	$(AM_V_GEN)$(MKDIR_P) %D% && $(SUBSTITUTE) $(srcdir)/$@.in >$@.tmp && mv $@.tmp $@

%D%/svipd: $(srcdir)/%D%/svipd.init.in Makefile
	$(AM_V_GEN)$(MKDIR_P) %D% && $(SUBSTITUTE) $(srcdir)/%D%/svipd.init.in >$@.tmp && \
	    chmod 755 $@.tmp && mv $@.tmp $@

%D%/svipd.openrc: $(srcdir)/%D%/svipd.openrc.in Makefile
	$(AM_V_GEN)$(MKDIR_P) %D% && $(SUBSTITUTE) $(srcdir)/%D%/svipd.openrc.in >$@.tmp && mv $@.tmp $@

# Refuse to install under /usr/local while the package is installed, because that copy would take precedence.
# The check runs before any file is installed.
beside_package := $(if $(filter install install-% uninstall,$(MAKECMDGOALS)),$(if $(filter /usr/local,$(prefix)$(DESTDIR)),$(shell \
	test ! -x /usr/sbin/svipd || echo yes)))
$(if $(beside_package),$(error svipd is installed as a package. To replace it without moving an address, make and install another one: ./bootstrap deb, \
	or ./bootstrap rpm. Otherwise remove it first; its configuration stays))

# Sentinel's hook: svipctl(8).
install-exec-local:
	$(MKDIR_P) "$(DESTDIR)$(pkglibexecdir)"
	ln -sf "$(bindir)/svipctl" "$(DESTDIR)$(pkglibexecdir)/client-reconfig"

# These files are installed under the names that systemd and the shells expect.
bashcompletiondir = $(datadir)/bash-completion/completions
zshcompletiondir = $(datadir)/zsh/site-functions
sysusersdir = $(prefix)/lib/sysusers.d
tmpfilesdir = $(prefix)/lib/tmpfiles.d
needrestartdir = $(sysconfdir)/needrestart/conf.d
# These units get stop-order.conf, because svipd-stop.service cannot or must not name them. The templates are Debian's. redis and valkey
# are aliases on Debian, and redis and redis-sentinel are aliases with Fedora's valkey-compat-redis.
drop_in_units = redis-server@ redis-sentinel@ valkey-server@ valkey-sentinel@ redis redis-sentinel valkey
# The drop-in is not called svipd.conf, because the manual gives that name to drop-ins in /etc, which would hide it. An earlier
# installation may have left one of that name, which is removed.
install-data-local:
	test -z "$(systemdsystemunitdir)" || for unit in $(drop_in_units); do \
		d="$(DESTDIR)$(systemdsystemunitdir)/$$unit.service.d"; \
		$(MKDIR_P) "$$d" && $(INSTALL_DATA) $(srcdir)/%D%/stop-order.conf "$$d/svipd-stop.conf" || exit 1; \
		case $$unit in *@) rm -f "$$d/svipd.conf" ;; esac; \
	done
	@case "$(systemdsystemunitdir)" in "" | /etc/systemd/* | /lib/systemd/* | /usr/lib/systemd/* | /usr/local/lib/systemd/*) ;; *) \
		echo "svipd: systemd does not read $(systemdsystemunitdir). So that Redis and Sentinel stop after svipd, run:"; \
		echo "  cp -r $(systemdsystemunitdir)/*.service.d /etc/systemd/system && systemctl daemon-reload" ;; \
	esac
	$(MKDIR_P) "$(DESTDIR)$(needrestartdir)"
	$(INSTALL_DATA) $(srcdir)/%D%/svipd.needrestart "$(DESTDIR)$(needrestartdir)/svipd.conf"
	$(MKDIR_P) "$(DESTDIR)$(sysusersdir)" "$(DESTDIR)$(tmpfilesdir)" "$(DESTDIR)$(bashcompletiondir)" "$(DESTDIR)$(zshcompletiondir)"
	$(INSTALL_DATA) $(srcdir)/%D%/svipctl.bash "$(DESTDIR)$(bashcompletiondir)/svipctl"
	$(INSTALL_DATA) $(srcdir)/%D%/svipctl.bash "$(DESTDIR)$(bashcompletiondir)/svipd"
	$(INSTALL_DATA) $(srcdir)/%D%/svipctl.zsh "$(DESTDIR)$(zshcompletiondir)/_svipctl"
	$(INSTALL_DATA) $(srcdir)/%D%/svipd.sysusers "$(DESTDIR)$(sysusersdir)/svipd.conf"
	$(INSTALL_DATA) $(srcdir)/%D%/svipd.tmpfiles "$(DESTDIR)$(tmpfilesdir)/svipd.conf"
uninstall-local:
	for unit in $(drop_in_units); do rm -f "$(DESTDIR)$(systemdsystemunitdir)/$$unit.service.d/svipd-stop.conf"; done
	rm -f "$(DESTDIR)$(pkglibexecdir)/client-reconfig" "$(DESTDIR)$(needrestartdir)/svipd.conf"
	rm -f "$(DESTDIR)$(sysusersdir)/svipd.conf" "$(DESTDIR)$(tmpfilesdir)/svipd.conf"
	rm -f "$(DESTDIR)$(bashcompletiondir)/svipctl" "$(DESTDIR)$(bashcompletiondir)/svipd" "$(DESTDIR)$(zshcompletiondir)/_svipctl"

# Checks that the units and the init scripts have the installed paths. "make distcheck" runs this with another prefix.
installcheck-local:
	grep -qF '$(pkglibexecdir)/stop-or-leave' "$(DESTDIR)$(systemdsystemunitdir)/svipd-stop.service"
	grep -qF '$(bindir)/svipctl' "$(DESTDIR)$(systemdsystemunitdir)/svipd-edits@.service"
	for f in "$(systemdsystemunitdir)/svipd.service" "$(initdir)/svipd" "$(examplesdir)/svipd.openrc"; do \
		grep -qF '$(configdir)/svipd.conf' "$(DESTDIR)$$f" || { echo "$$f: no $(configdir)"; exit 1; }; \
		for p in "$(sbindir)/svipd" "$(pkglibexecdir)/stop-or-leave"; do \
			grep -qF "$$p" "$(DESTDIR)$$f" || { echo "$$f: no $$p"; exit 1; }; \
			test -x "$(DESTDIR)$$p" || { echo "$$f: $$p isn't there"; exit 1; }; \
		done; \
	done
