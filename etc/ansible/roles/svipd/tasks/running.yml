---
# svipd_before.rc is 0 if svipd runs. It may already have the VIP while systemd still calls it "activating",
# or have it a moment later. One that is still starting after 15 s, and has never answered, keeps failing.
- name: Find out whether svipd is running
  ansible.builtin.shell: |
    for try in $(seq 15); do
        svipctl -j status >/dev/null && exit 0
        state=$(systemctl is-active svipd) && exit 0
        [ "$state" = activating ] || break
        sleep 1
    done
    exit 1
  register: svipd_before
  check_mode: false
  changed_when: false
  failed_when: false
