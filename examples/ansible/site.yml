---
# Installs, reconfigures and upgrades the directors.
- name: Validate the configuration on all directors
  hosts: directors
  become: true
  gather_facts: false
  tasks:
    - name: Validate
      ansible.builtin.import_role: {name: luavs, tasks_from: validate}

    - name: Find the backups
      ansible.builtin.group_by:
        key: "{{ 'luavs_masters' if luavs_held_vips else 'luavs_backups' }}"
      changed_when: false
      throttle: 1 # The groups then have the order of the inventory, so a repeated run stops at the same director.

- name: Apply it to one director at a time, the backups first
  hosts: luavs_backups:luavs_masters
  become: true
  gather_facts: false
  serial: 1
  tasks:
    - name: Apply
      ansible.builtin.import_role: {name: luavs, tasks_from: apply}
