---
# The VIP is on at most one host, because keepalived starts only when svipd observes on all hosts.
- name: Check that all hosts take part
  ansible.builtin.assert:
    that: svipd_hosts | difference(ansible_play_batch) | length == 0
    fail_msg: The rollback needs all hosts in one run. Leave out --limit and serial.
    quiet: true

- name: Look at all hosts
  ansible.builtin.import_tasks: survey.yml

- name: Refuse to begin unless keepalived still has its configuration
  ansible.builtin.assert:
    that: svipd_here.addresses | length > 0 or svipd_mastered | length == 0
    fail_msg: "{{ svipd_keepalived_conf }} has no address, so keepalived could not take the VIP. Restore that file. Nothing was changed."
    quiet: true

- name: Put svipd back into its dry run on the standbys
  ansible.builtin.script: keepalived-switch observe
  changed_when: true
  when: not svipd_observes and svipd_mastered | length == 0

- name: Put svipd back into its dry run on all holders, if there are several
  ansible.builtin.script: keepalived-switch observe
  changed_when: true
  when: not svipd_observes and svipd_mastered | length > 0 and not svipd_only_holder

- name: Replace svipd with keepalived on the only holder
  ansible.builtin.script:
    cmd: keepalived-switch return {{ svipd_mastered | map(attribute='addresses') | flatten | map('regex_replace', '/.*', '') | join(' ') }}
  changed_when: true
  when: not svipd_observes and svipd_only_holder

# A host of the cluster may never have had keepalived.
- name: Start keepalived on the master's host first, if it is not running there yet
  ansible.builtin.script:
    cmd: keepalived-switch first {{ svipd_all_addresses | join(' ') }}
  register: svipd_first
  changed_when: "'started' in svipd_first.stdout"
  when: svipd_here.addresses | length > 0

- name: Start keepalived on the other hosts
  ansible.builtin.systemd:
    name: keepalived
    state: started
    enabled: true
  when: svipd_here.addresses | length > 0

- name: Wait until keepalived has the VIP where svipd would have it
  ansible.builtin.command: svipctl -j status
  register: svipd_returned
  until: >-
    svipd_returned.rc == 0
    and (svipd_returned.stdout | from_json).instances | selectattr('state', 'in', ['init', 'waiting']) | list | length == 0
    and (svipd_returned.stdout | from_json).instances | rejectattr('agrees') | list | length == 0
  retries: 20
  delay: 1
  changed_when: false
  when: not ansible_check_mode
