---
- name: Check the variables
  ansible.builtin.assert:
    that:
      - svipd_address is defined
      - svipd_cluster is defined
      - svipd_key is defined
      - svipd_vips is mapping
    quiet: true

- name: Check that this run neither begins nor ends a dry run by mistake
  ansible.builtin.import_tasks: mode.yml

# svipctl may be missing with --check. An invalid address is reported when the configuration is written.
- name: Find out whether another machine uses a new VIP
  ansible.builtin.command:
    argv: "{{ ['svipctl', 'check-vip', item.interface, item.address] + svipd_nodes }}"
  loop: "{{ svipd_new_addresses }}"
  register: svipd_address_checks
  check_mode: false
  changed_when: false
  failed_when: false
  when: not svipd_allow_used_address | bool

- name: Refuse the address of another machine
  ansible.builtin.fail:
    msg: >-
      {{ item }}. If that is one of the nodes, or the network answers for every address, set svipd_allow_used_address to true.
  loop: "{{ svipd_checked_addresses | selectattr('rc', 'eq', 1) | map(attribute='stdout') | list }}"

- name: Report the addresses that could not be checked
  ansible.builtin.debug:
    msg: "{{ item }}"
  loop: "{{ svipd_checked_addresses | selectattr('rc', 'eq', 3) | map(attribute='stdout') | list }}"

- name: Write the key and the passwords
  ansible.builtin.copy:
    content: "{{ lookup('ansible.builtin.vars', item.value) }}\n"
    dest: /etc/svipd/{{ item.key }}
    owner: svipd
    group: svipd
    mode: "0600"
  loop: "{{ svipd_secret_files | dict2items }}"
  when: lookup('ansible.builtin.vars', item.value) | string | length > 0
  no_log: true
  register: svipd_secrets_written
  notify: Reload svipd

- name: Write the configuration
  ansible.builtin.template:
    src: svipd.conf.j2
    dest: /etc/svipd/svipd.conf
    owner: svipd
    group: svipd
    mode: "0644"
    validate: svipd -t -f %s
  register: svipd_conf_written
  notify: Reload svipd

# A run that fails forgets its handlers, so it may have left files that svipd has not loaded.
- name: Load the files that an earlier run has written
  ansible.builtin.command: svipctl reload {{ svipd_reload_options }}
  register: svipd_reload
  failed_when: false
  changed_when: svipd_reload.rc != 0
  notify: Reload svipd
  when: svipd_here.svipd is mapping and svipd_secrets_written is not changed and svipd_conf_written is not changed

- name: Apply the changes
  ansible.builtin.meta: flush_handlers

# With --check, the package may not have been installed, and then systemd does not know the unit.
- name: Start svipd
  ansible.builtin.systemd:
    name: svipd
    state: started
    enabled: true
  when: not ansible_check_mode or svipd_here.svipd is mapping

- name: Report that svipd would be started
  ansible.builtin.debug:
    msg: svipd is not running, and would be started.
  changed_when: true
  when: ansible_check_mode and svipd_here.svipd is not mapping

# Fails if Redis or Sentinel rejects svipd's password, which would otherwise show only in the first failover.
- name: Check that a failover would work
  ansible.builtin.import_tasks: ready.yml
