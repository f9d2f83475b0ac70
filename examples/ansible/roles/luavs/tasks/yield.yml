---
- name: Refuse to restart several directors together
  ansible.builtin.assert:
    that: ansible_play_batch | length == 1
    fail_msg: "A new package or new flags need a restart. Give the play serial: 1, as site.yml does."
    quiet: true

- name: Read the status
  ansible.builtin.import_tasks: status.yml

# Backups yield too, so that a preferred director does not preempt before it is verified. The yield of an operator stays
# theirs, and a director without a peer keeps its VIPs. So does a proxy that hands over, since a failover would cut its
# connections.
- name: Yield
  when: luavs_require_health | bool and not luavs_hands_over
  block:
    - name: Yield the VIPs
      ansible.builtin.command:
        argv: [luavs, yield, "{{ item }}", --why, "{{ luavs_yield_reason }}", --timeout, 30s]
      loop: "{{ luavs_free_vips | union(luavs_own_yields) | selectattr('peer', 'defined') | map(attribute='name') | list }}"
      vars:
        luavs_free_vips: "{{ luavs_vrrps | rejectattr('yield', 'defined') | list }}"
      changed_when: true
  rescue:
    - name: Read the status
      ansible.builtin.import_tasks: status.yml

    - name: End the yields
      ansible.builtin.import_tasks: end_yields.yml

    - name: Stop
      ansible.builtin.fail:
        msg: No other director took over the VIPs, so this one was not changed. See luavs status on the others.
