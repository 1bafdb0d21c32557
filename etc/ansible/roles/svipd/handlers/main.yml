---
# Some keys need a restart (svipd.conf(5)). A restart does not move the VIP, provided that svipd's own user can read all files.
- name: Reload svipd
  ansible.builtin.shell: |
    runuser -u svipd -- svipd -t || exit 1
    case $(systemctl is-active svipd) in inactive | failed | deactivating) exit 0 ;; esac
    svipctl reload $RELOAD_OPTIONS || systemctl restart svipd
  environment:
    RELOAD_OPTIONS: "{{ svipd_reload_options }}"
  changed_when: true
  throttle: 1
