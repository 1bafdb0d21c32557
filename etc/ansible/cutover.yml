---
# Ends the dry run, and moves the VIP from keepalived to svipd. If svipd does not acquire it, keepalived gets it back.
- name: Switch from keepalived to svipd
  hosts: redis
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Stop keepalived and activate svipd
      ansible.builtin.import_role:
        name: svipd
        tasks_from: cutover
