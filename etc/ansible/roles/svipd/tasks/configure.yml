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
  notify: Reload svipd

- name: Write the configuration
  ansible.builtin.template:
    src: svipd.conf.j2
    dest: /etc/svipd/svipd.conf
    owner: svipd
    group: svipd
    mode: "0644"
    validate: svipd -t -f %s
  notify: Reload svipd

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
