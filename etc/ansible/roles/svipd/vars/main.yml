---
# Files in /etc/svipd, and the variables that they are written from.
svipd_secret_files:
  key: svipd_key
  redis.password: svipd_redis_password
  sentinel.password: svipd_sentinel_password

# Whether the inventory asks for a dry run.
svipd_observe_wanted: "{{ svipd_settings.observe | default(false) | bool }}"

# What tasks/survey.yml has found. On this host:
svipd_here: "{{ svipd_survey.stdout | from_json }}"
svipd_instances: "{{ svipd_here.svipd.instances | default([]) }}"
svipd_observes: "{{ svipd_here.svipd.observe | default(false) }}"
svipd_mastered: "{{ svipd_instances | selectattr('state', 'eq', 'master') | list }}"
# On all hosts on which svipd runs:
svipd_statuses: "{{ ansible_play_batch | map('extract', hostvars, ['svipd_survey', 'stdout']) | map('from_json') | map(attribute='svipd') | select | list }}"
svipd_any_observes: "{{ svipd_statuses | selectattr('observe') | list | length > 0 }}"
svipd_all_instances: "{{ svipd_statuses | map(attribute='instances') | flatten }}"
svipd_all_mastered: "{{ svipd_all_instances | selectattr('state', 'eq', 'master') | list }}"
svipd_all_addresses: "{{ svipd_all_instances | map(attribute='addresses') | flatten | map('regex_replace', '/.*', '') | unique }}"
svipd_only_holder: "{{ svipd_mastered | length > 0 and svipd_mastered | length == svipd_all_mastered | length }}"

# The addresses as the inventory spells them, without prefix lengths.
svipd_addresses: >-
  {{ svipd_vips | default({}) | dict2items | map(attribute='value.address') | flatten | map('regex_replace', '/.*', '') | map('lower') | list }}

# The addresses of the inventory that no running svipd has, each with its interface, and the results of their checks.
svipd_new_addresses: >-
  {% set found = [] -%}
  {% for vip in svipd_vips.values() if vip.interface is defined and vip.address is defined -%}
  {% for address in [vip.address] | flatten if address | regex_replace('/.*', '') | lower not in svipd_all_addresses -%}
  {% set _ = found.append({'interface': vip.interface, 'address': address}) -%}
  {% endfor -%}
  {% endfor -%}
  {{ found }}
svipd_checked_addresses: "{{ svipd_address_checks.results | default([]) | selectattr('rc', 'defined') | list }}"

# A reload checks the new addresses, too.
svipd_reload_options: "{{ '--allow-used-address' if svipd_allow_used_address | bool else '' }}"
