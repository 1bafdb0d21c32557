---
# Undoes cutover.yml, also one that was interrupted: keepalived gets the VIP back, and svipd returns to its dry run.
- name: Switch from svipd back to keepalived
  hosts: redis
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Make svipd observe and start keepalived
      ansible.builtin.import_role:
        name: svipd
        tasks_from: rollback
