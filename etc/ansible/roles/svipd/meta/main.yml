---
galaxy_info:
  role_name: svipd
  namespace: svipd
  author: The svipd authors
  description: A virtual IP address that follows Redis Sentinel
  license: BSD-2-Clause
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
    - name: Ubuntu
    - name: EL
dependencies: []
