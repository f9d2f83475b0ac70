---
# Checks the whole configuration in a temporary directory, also with --check, and finds out what apply.yml has to do.
- name: Check the variables
  ansible.builtin.assert:
    that:
      - luavs_format in luavs_installers
      - luavs_flags is not string
      - luavs_files is not string
      - luavs_file_names | select('search', '[.]lua$') | list | length > 0
      - luavs_file_names | select | unique | list == luavs_file_names
    fail_msg: >-
      luavs_package must be a .deb or an .rpm, and luavs_flags a list. luavs_files must list at least one policy file,
      with no file name twice and no trailing slash.
    quiet: true

- name: Validate a copy
  check_mode: false
  diff: false
  block:
    - name: Create the staging directory
      ansible.builtin.tempfile:
        state: directory
        path: /var/cache # Programs often cannot run in /tmp.
        prefix: luavs-ansible.
      register: luavs_stage
      changed_when: false

    - name: Stage the present files
      ansible.builtin.shell:
        cmd: install -d etc/default etc/luavs && if [ -d /etc/luavs ]; then cp -a /etc/luavs/. etc/luavs; fi
        chdir: "{{ luavs_stage.path }}"
      changed_when: false

    - name: Look for the group luavs
      ansible.builtin.command: getent group luavs
      register: luavs_group
      changed_when: false
      failed_when: false

    - name: Stage the new files
      ansible.builtin.import_tasks: files.yml
      vars:
        luavs_root: "{{ luavs_stage.path }}"
        luavs_readers: "{{ 'luavs' if luavs_group.rc == 0 else 'root' }}"

    - name: Stage the package
      ansible.builtin.copy:
        src: "{{ luavs_package }}"
        dest: "{{ luavs_stage.path }}/package{{ luavs_format }}"
        mode: "0600"
      changed_when: false

    # The script module would mix the errors into the output.
    - name: Check the policies and the flags
      ansible.builtin.command:
        argv: [sh, -s, "{{ luavs_stage.path }}", "{{ luavs_flag_line }}"]
        stdin: "{{ lookup('ansible.builtin.file', role_path ~ '/files/validate') }}"
      register: luavs_check
      changed_when: false
  always:
    - name: Remove the staging directory
      ansible.builtin.file:
        path: "{{ luavs_stage.path }}"
        state: absent
      when: luavs_stage.path is defined
      changed_when: false

- name: Show the warnings and hints
  ansible.builtin.debug:
    var: luavs_check.stderr_lines
  when: luavs_check.stderr | length > 0

- name: Note what differs
  ansible.builtin.set_fact:
    luavs_differs: "{{ luavs_check.stdout | from_json }}"

- name: Read the status
  ansible.builtin.import_tasks: status.yml
  when: not luavs_differs.stopped

- name: Note whether the daemon needs a start, a reload or a restart
  ansible.builtin.set_fact:
    luavs_starts: "{{ luavs_differs.stopped }}"
    luavs_reloads: "{{ not luavs_differs.stopped and luavs_differs.files }}"
    luavs_restarts: "{{ not luavs_differs.stopped and (luavs_differs.running_program or luavs_differs.running_flags) }}"
    # A proxy passes its connections to the new program, but also its flags.
    luavs_hands_over: >-
      {{ not luavs_differs.stopped and luavs_status.dataplane == 'proxy'
         and luavs_differs.running_program and not luavs_differs.running_flags }}

# any_errors_fatal would miss a failure in the block above.
- name: Stop if another director has failed
  ansible.builtin.assert:
    that: ansible_play_hosts_all | difference(ansible_play_hosts) | length == 0
    fail_msg: Another director has an error or is unreachable, so this one was not changed.
    quiet: true
