---
- name: Wait until the cluster is ready
  ansible.builtin.command: svipctl wait-ready {{ svipd_ready_timeout | int }}
  changed_when: false
  when: svipd_wait_ready | bool
