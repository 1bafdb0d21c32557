---
# Applies the recommended settings with "svipctl tune", which restarts nothing and moves no master.
# Run it after install.yml, which writes the svipd.conf that names the servers and their logins.
# Set svipd_cache to true for a cache, or svipd_append_only to turn on Redis' append-only file.
- name: Find the hosts that have a VIP
  hosts: redis
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Ask svipd
      ansible.builtin.command: svipctl -j status
      register: svipd_status
      check_mode: false
      changed_when: false
      failed_when: false

    # The holders come last, so that a problem shows on a replica first.
    - name: Sort the hosts
      ansible.builtin.group_by:
        key: >-
          {{ 'svipd_holders' if svipd_status.rc == 0 and (svipd_status.stdout | from_json).instances
             | selectattr('state', 'eq', 'master') | list else 'svipd_standbys' }}
      changed_when: false

- name: Tune one host at a time
  hosts: svipd_standbys:svipd_holders
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Run svipctl tune
      ansible.builtin.command: >-
        svipctl -j tune {{ '--dry-run' if ansible_check_mode else '--yes' }}
        {{ '--cache' if svipd_cache | default(false) | bool else '' }}
        {{ '--append-only' if svipd_append_only | default(false) | bool else '' }}
      register: svipd_tune
      check_mode: false
      changed_when: svipd_tune.rc in [0, 3] and (svipd_tune.stdout | from_json).changes | length > 0
      failed_when: svipd_tune.rc not in [0, 3]

    - name: Show the changes  # noqa: no-handler
      ansible.builtin.debug:
        msg: "{{ (svipd_tune.stdout | from_json).changes }}"
      when: svipd_tune is changed

# This is a play of its own, so that what is left on one host does not keep the others untuned.
- name: Report what is left
  hosts: redis
  gather_facts: false
  tasks:
    - name: Show the lines that a template of redis.conf needs
      ansible.builtin.debug:
        msg: "{{ (svipd_tune.stdout | from_json).templates }}"
      when: (svipd_tune.stdout | from_json).templates | length > 0

    - name: Show the notes on persistence, such as what a power cut would lose
      ansible.builtin.debug:
        msg: "{{ (svipd_tune.stdout | from_json).notes | map(attribute='detail') | unique }}"
      when: (svipd_tune.stdout | from_json).notes | length > 0

    - name: Fail if svipctl tune has left something
      ansible.builtin.assert:
        that: (svipd_tune.stdout | from_json).left | length == 0
        fail_msg: "Left to do: {{ (svipd_tune.stdout | from_json).left | to_json }}"
        quiet: true
