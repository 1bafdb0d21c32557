---
- name: Look at this host
  ansible.builtin.import_tasks: survey.yml

- name: Refuse during a dry run
  ansible.builtin.assert:
    that: not svipd_observes
    fail_msg: svipd only observes here, so it cannot hand over a master. Run cutover.yml first.
    quiet: true

- name: Wait until the other hosts can do without this one
  ansible.builtin.import_tasks: ready.yml

- name: Hand over the masters of this host
  ansible.builtin.command: svipctl -j handover --all
  register: svipd_handover
  changed_when: svipd_handover.rc != 0 or (svipd_handover.stdout | from_json).handovers | length > 0

- name: Wait until the replicas follow the new master
  ansible.builtin.import_tasks: ready.yml
