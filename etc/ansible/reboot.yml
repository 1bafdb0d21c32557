---
# Clients see one short pause for each handover. They lose no acknowledged write, unless a host, disk or network fails meanwhile.
- name: Reboot one host at a time
  hosts: redis
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Move all masters off this host
      ansible.builtin.import_role:
        name: svipd
        tasks_from: drain

    # Install updates here.

    - name: Reboot
      ansible.builtin.reboot:

    - name: Wait until this host could take over again
      ansible.builtin.import_role:
        name: svipd
        tasks_from: ready
