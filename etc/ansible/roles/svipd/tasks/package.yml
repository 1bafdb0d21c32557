---
- name: Check the name of the package
  ansible.builtin.assert:
    that: svipd_package | default('') is search('[.](deb|rpm)$')
    fail_msg: svipd_package must be a .deb or .rpm file
    quiet: true

- name: Find out whether svipd is running
  ansible.builtin.import_tasks: running.yml

- name: Copy the package
  ansible.builtin.copy:
    src: "{{ svipd_package }}"
    dest: /var/cache/svipd{{ svipd_package | splitext | last }}
    mode: "0644"
  register: svipd_copy

# Go on if a repository is unreachable: the libraries may already be installed, or come from another one.
- name: Update the package lists
  ansible.builtin.apt:
    update_cache: true
    update_cache_retries: 1
  register: svipd_lists
  changed_when: false
  ignore_errors: true
  when:
    - svipd_package.endswith('.deb') and svipd_update_cache | bool and not ansible_check_mode
    - svipd_copy is changed or svipd_before.rc != 0

# The package restarts a running svipd, and the new process continues the lease.
- name: Install the Debian package
  ansible.builtin.apt:
    deb: /var/cache/svipd.deb
    allow_downgrade: true
  register: svipd_deb
  when: svipd_package.endswith('.deb') and not (ansible_check_mode and svipd_copy is changed)

# The dnf module can turn off only all signature checks, also those of the dependencies. This option covers just the file.
- name: Install the RPM package # noqa: command-instead-of-module
  ansible.builtin.command: dnf install -y --setopt=localpkg_gpgcheck={{ svipd_rpm_signed | bool }} /var/cache/svipd.rpm
  environment:
    LC_ALL: C
  register: svipd_rpm
  changed_when: "'Nothing to do' not in svipd_rpm.stdout + svipd_rpm.stderr"
  when: svipd_package.endswith('.rpm') and not (ansible_check_mode and svipd_copy is changed)

- name: Check the upgrade before the next host gets it
  when: svipd_before.rc == 0 and (svipd_deb is changed or svipd_rpm is changed)
  block:
    # If the new version rejects the file, the package leaves the old process running, but still reports success.
    - name: Check that the new version accepts the configuration
      ansible.builtin.command: runuser -u svipd -- svipd -t
      changed_when: false

    - name: Wait for the new process
      ansible.builtin.import_tasks: ready.yml
