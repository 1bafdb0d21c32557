---
# Removes svipd from the whole cluster, without a failover. The master's host keeps the VIP until it reboots.
- name: Remove svipd
  hosts: redis
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Stop and remove svipd
      ansible.builtin.import_role:
        name: svipd
        tasks_from: remove
