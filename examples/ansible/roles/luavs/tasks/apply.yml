---
# Applies what validate.yml has checked, with one reload or restart.
# Jobs come before the yield, because a job may need its director to stay in charge.
- name: Let running jobs finish
  ansible.builtin.include_tasks: await_jobs.yml
  when:
    - luavs_restarts
    - luavs_require_health | bool
    - not ansible_check_mode

# The file of a stopped run stays, so that repeating the run does not excuse what it has broken.
- name: Note which servers were failing before the change
  ansible.builtin.copy:
    content: "# Managed by Ansible.\n{{ luavs_failing_servers }}"
    dest: "{{ luavs_baseline_file }}"
    force: false
    mode: "0600"
  diff: false
  when: luavs_restarts or luavs_reloads

- name: Move the VIPs to another director
  ansible.builtin.include_tasks: yield.yml
  when: luavs_restarts

- name: Install LuaVS
  ansible.builtin.include_tasks: package.yml
  when: luavs_differs.package and luavs_differs.stopped

- name: Write the kernel settings
  ansible.builtin.copy:
    content: |
      # Managed by Ansible.
      {% for name, value in luavs_sysctls | dictsort %}
      {{ name }} = {{ value }}
      {% endfor %}
    dest: /etc/sysctl.d/60-luavs-ansible.conf
    mode: "0644"
    validate: sysctl --load %s # This applies them, so a setting that fails is not saved.

- name: Note that a reload is due
  ansible.builtin.file:
    path: "{{ luavs_reload_marker }}"
    state: touch
    mode: "0600"
  when: luavs_reloads

- name: Write the configuration
  ansible.builtin.import_tasks: files.yml
  vars:
    luavs_root: ""
    luavs_readers: luavs

# The package replaces a running daemon, which must find the files that were checked for its version. After an
# interrupted run, a proxy needs the package again for that.
- name: Upgrade LuaVS
  ansible.builtin.include_tasks: package.yml
  when: (luavs_differs.package and not luavs_differs.stopped) or luavs_hands_over

- name: Run the daemon
  ansible.builtin.systemd:
    name: luavs
    enabled: true
    state: "{{ 'restarted' if luavs_restarts and not luavs_package_sufficed else 'started' }}"
  vars:
    luavs_package_sufficed: "{{ luavs_hands_over or (luavs_differs.package and not luavs_differs.running_flags) }}"
  when: not (ansible_check_mode and luavs_differs.package) # The unit may not exist yet.

# rpm succeeds even if the package has refused the upgrade, and the package of 0.19.0 does not wait for the proxy.
- name: Wait until the installed version runs
  ansible.builtin.shell: cmp /usr/bin/luavs "/proc/$(systemctl show --property MainPID --value luavs.service)/exe"
  register: luavs_comparison
  until: luavs_comparison.rc == 0
  retries: "{{ luavs_handover_seconds // luavs_poll_seconds }}"
  delay: "{{ luavs_poll_seconds }}"
  changed_when: false
  when:
    - luavs_restarts
    - not ansible_check_mode

- name: Reload the policies
  ansible.builtin.shell:
    cmd: luavs reload && rm {{ luavs_reload_marker }}
    removes: "{{ luavs_reload_marker }}"

# This includes a director that an earlier run has changed, so repeating a stopped run does not get past it.
- name: Verify this director if any director changes
  ansible.builtin.include_tasks: verify.yml
  when:
    - not ansible_check_mode
    - luavs_own_yields | length > 0
      or hostvars.values() | map(attribute='luavs_restarts', default=false) is any
      or hostvars.values() | map(attribute='luavs_reloads', default=false) is any
      or (luavs_verify_start | bool and hostvars.values() | map(attribute='luavs_starts', default=false) is any)
