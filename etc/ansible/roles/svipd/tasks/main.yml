---
# This upgrades all hosts of the play at once. install.yml runs the first part on one host at a time.
- name: Install the package
  ansible.builtin.import_tasks: package.yml

- name: Configure and start svipd
  ansible.builtin.import_tasks: configure.yml
