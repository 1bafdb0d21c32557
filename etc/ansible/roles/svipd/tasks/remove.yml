---
# The steps of "Leaving svipd" in MIGRATE.md.
- name: Check that all hosts take part
  ansible.builtin.assert:
    that: svipd_hosts | difference(ansible_play_batch) | length == 0
    fail_msg: This removes svipd from the whole cluster. For one host, see "Remove or replace a host" in OPERATE.md.
    quiet: true

- name: Find out whether svipd has blocked a local replica
  ansible.builtin.command: grep -qsE '^[0-9]+ [0-9]+ [a-z]+ blocked ' /etc/svipd/svipd.conf.priorities
  register: svipd_block
  check_mode: false
  changed_when: false
  failed_when: false

- name: Check that no replica would keep priority 0
  ansible.builtin.assert:
    that: svipd_block.rc != 0
    fail_msg: >-
      svipd has blocked a replica on this host. After the removal, Sentinel could never promote it.
      See "Leaving svipd" in MIGRATE.md.
    quiet: true

- name: Find out whether svipd is running
  ansible.builtin.import_tasks: running.yml

- name: Stop svipd
  when: svipd_before.rc == 0
  vars:
    svipd_held: "{{ (svipd_status.stdout | from_json).instances | selectattr('holding') | map(attribute='name') | list }}"
  block:
    - name: Find out whether auto-failover is on
      ansible.builtin.command: svipctl -j status
      register: svipd_mode
      check_mode: false
      changed_when: false

    - name: Pause automatic failovers
      ansible.builtin.command: svipctl auto-failover pause
      changed_when: true
      when: (svipd_mode.stdout | from_json).auto_failover != 'off'

    - name: Find out which addresses this host has
      ansible.builtin.command: svipctl -j status
      register: svipd_status
      check_mode: false
      changed_when: false

    - name: Disable svipd, and stop it on the standbys
      ansible.builtin.systemd:
        name: svipd
        enabled: false
        state: "{{ omit if svipd_held else 'stopped' }}"

    # One task, so that the pause is short. SIGINT stops svipd without a handover.
    - name: Stop svipd on the holders, and keep the addresses # noqa: command-instead-of-module
      ansible.builtin.shell: |
        set -e
        systemctl kill --kill-who=main -s INT svipd
        systemctl stop svipd
        {% for name in svipd_held if svipd_keep_address | bool %}
        {% for address in [svipd_vips[name].address] | flatten %}
        ip addr add {{ address | quote }} dev {{ svipd_vips[name].interface | quote }} {{ 'nodad preferred_lft 0' if ':' in address else '' }}
        {% endfor %}
        {% endfor %}
      changed_when: true
      when: svipd_held | length > 0

- name: Remove the Debian package
  ansible.builtin.apt:
    name: svipd
    state: absent
    purge: true
  when: svipd_package.endswith('.deb')

- name: Remove the RPM package
  ansible.builtin.dnf:
    name: svipd
    state: absent
  when: svipd_package.endswith('.rpm')

- name: Find the configuration, the secrets and the state files
  ansible.builtin.find:
    paths: /etc/svipd
    patterns: "{{ svipd_secret_files | list + ['svipd.conf', 'svipd.conf.*'] }}"
  register: svipd_files

- name: Remove what the package leaves
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: "{{ svipd_files.files | map(attribute='path') | list + ['/var/lib/svipd', '/var/cache/svipd' + svipd_package | splitext | last] }}"
