---
# A plain run must neither begin nor end a dry run if that would take the VIP down, or put it on two hosts.
- name: Look at this host
  ansible.builtin.import_tasks: survey.yml

- name: Refuse to take the VIP away from a running svipd
  ansible.builtin.assert:
    that: not svipd_observe_wanted or not svipd_here.svipd or svipd_observes
    fail_msg: >-
      svipd_settings has "observe", but svipd is active here, and no host would have the VIP in a dry run.
      Remove "observe" from svipd_settings. To go back to keepalived, run rollback.yml.
    quiet: true

- name: Refuse to activate svipd beside keepalived
  ansible.builtin.assert:
    that: svipd_observe_wanted or not svipd_here.keepalived or svipd_here.addresses | intersect(svipd_addresses) | length == 0
    fail_msg: >-
      keepalived is running here and manages {{ svipd_here.addresses | intersect(svipd_addresses) | join(', ') }}.
      Set "observe: true" in svipd_settings for a dry run, and switch with cutover.yml.
    quiet: true
