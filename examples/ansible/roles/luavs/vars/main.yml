---
# The daemon reads no file until the role tells it to, so that it never sees half a change.
luavs_flag_line: "{{ (luavs_flags + ['--watch=false']) | join(' ') }}"
luavs_file_names: "{{ luavs_files | map('basename') | map('regex_replace', '[.]j2$', '') | list }}"

luavs_format: "{{ luavs_package | splitext | last }}"
luavs_installers:
  .deb: dpkg --force-confold --install
  .rpm: rpm --upgrade --oldpackage --replacepkgs --replacefiles

# These let the next run finish what an interrupted one has begun. The file vanishes when the daemon stops.
luavs_reload_marker: /run/luavs/ansible-reload-pending
luavs_yield_reason: restart by Ansible
# This has the servers that were failing before a change, until that change has been verified.
luavs_baseline_file: /run/luavs-ansible-baseline

# The old proxy lets its jobs finish for up to a minute, and the new one may take another minute to start.
luavs_handover_seconds: 150

luavs_poll_seconds: 5
luavs_job_polls: "{{ luavs_job_seconds | int // luavs_poll_seconds + 1 }}"
luavs_check_polls: "{{ luavs_check_seconds | int // luavs_poll_seconds + 1 }}"

# These derive from the status that was read last.
luavs_status: "{{ luavs_status_output.stdout | default('{}', true) | from_json }}"
luavs_vrrps: "{{ luavs_status.vips | default([]) | selectattr('id', 'defined') | list }}"
luavs_held_vips: "{{ luavs_vrrps | selectattr('state', 'eq', 'master') | list }}"
luavs_own_yields: "{{ luavs_vrrps | selectattr('yield.why', 'defined') | selectattr('yield.why', 'eq', luavs_yield_reason) | list }}"
luavs_work: "{{ luavs_status.policies | default([], true) | map(attribute='work', default=[]) | flatten }}"
luavs_running_jobs: "{{ luavs_work | selectattr('kind', 'in', ['job', 'remedy']) | rejectattr('pending', 'defined') | list }}"
luavs_services: "{{ luavs_status.policies | default([], true) | map(attribute='services', default=[]) | flatten }}"

# A server that is drained or in maintenance may be stopped on purpose, and a cron check may not run for days.
luavs_checks: >-
  {{ luavs_services | map(attribute='servers') | flatten | rejectattr('mark', 'defined')
     | map(attribute='checks', default=[]) | flatten | rejectattr('next', 'defined') | list }}
# In a cluster, a director runs only some of the checks itself.
luavs_own_checks: >-
  {{ luavs_checks | rejectattr('votes', 'defined') | list + luavs_checks | selectattr('votes', 'defined') | selectattr('runs') | list }}
# These have no new result, or are on their way down or up.
luavs_pending_checks: >-
  {{ luavs_own_checks | selectattr('at', 'in', luavs_old_results) | list
     + luavs_own_checks | selectattr('state', 'eq', 'up') | selectattr('outcome', 'eq', 'fail') | list
     + luavs_own_checks | selectattr('state', 'eq', 'down') | selectattr('outcome', 'eq', 'pass') | list }}

# One line for each server that has failed, is about to, or cannot be checked.
luavs_failing_servers: |
  {% for service in luavs_services %}
  {% for server in service.servers if server.mark is undefined %}
  {% set results = server.checks | default([], true) | selectattr('runs') | list %}
  {% set is_going_down = 'fail' in results | selectattr('state', 'eq', 'up') | map(attribute='outcome') %}
  {% if server.failed | default(false) or is_going_down or 'unknown' in results | map(attribute='outcome') %}
  server {{ server.addr }} in {{ service.service }}
  {% endif %}
  {% endfor %}
  {% endfor %}
