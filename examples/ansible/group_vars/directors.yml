---
# roles/luavs/defaults/main.yml describes these variables.
luavs_package: luavs.deb
luavs_files:
  - policies/web.lua.j2
luavs_flags:
  - --allow-address=10.0.0.1
  - --allow-address=192.168.0.254
luavs_secret: "{{ lookup('ansible.builtin.file', 'pair.secret') }}"
luavs_sysctls:
  net.ipv4.ip_forward: 1
luavs_verify_start: true

# The policy sends its alerts here.
# slack_url: https://hooks.slack.com/services/T0/B0/XXXX
