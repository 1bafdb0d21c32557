---
- name: Check the variables
  ansible.builtin.assert:
    that:
      - svipd_address is defined
      - svipd_cluster is defined
      - svipd_key is defined
      - svipd_vips is mapping
    quiet: true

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

- name: Start svipd
  ansible.builtin.systemd:
    name: svipd
    state: started
    enabled: true

# Fails if Redis or Sentinel rejects svipd's password, which would otherwise show only in the first failover.
- name: Check that a failover would work
  ansible.builtin.import_tasks: ready.yml
