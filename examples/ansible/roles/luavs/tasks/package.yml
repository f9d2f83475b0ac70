---
# The modules apt and dnf would skip another build of the same version, and want their repositories.
- name: Upload the package
  ansible.builtin.copy:
    src: "{{ luavs_package }}"
    dest: /var/cache/luavs-ansible{{ luavs_format }}
    mode: "0600"
  diff: false
  changed_when: true # With --check, this stands for the installation.

- name: Install the package
  ansible.builtin.command: "{{ luavs_installers[luavs_format] }} /var/cache/luavs-ansible{{ luavs_format }}"
  environment:
    # The package would check the new policies with the old flags.
    LUAVS_KEEP_RUNNING: "{{ 'yes' if luavs_differs.running_flags else '' }}"
  changed_when: true
