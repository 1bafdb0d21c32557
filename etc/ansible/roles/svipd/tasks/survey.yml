---
- name: Let a starting svipd come up
  ansible.builtin.import_tasks: running.yml

# vars/main.yml derives the facts from this result.
- name: Read the state of svipd and keepalived
  ansible.builtin.script: keepalived-switch show {{ svipd_keepalived_conf | quote }}
  register: svipd_survey
  check_mode: false
  changed_when: false
