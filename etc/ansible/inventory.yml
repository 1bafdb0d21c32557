---
# An example. roles/svipd/defaults/main.yml describes all variables.
redis:
  hosts:
    h1: { svipd_address: 10.0.0.11 }
    h2: { svipd_address: 10.0.0.12 }
    h3: { svipd_address: 10.0.0.13 }
  vars:
    svipd_package: svipd.deb
    svipd_cluster: cache
    svipd_vips:
      mymaster:
        interface: eth0
        address: [10.0.0.50]
