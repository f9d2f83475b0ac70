# Alerting rules for Prometheus. They cover every kind of problem, and one fault fires one rule.
# When one fires, run luavs status on the director for the cause.
groups:
  - name: luavs
    rules:
      - alert: ClientsAffected
        expr: luavs_open_problems{problem="service-affected"} > 0
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.name }} has too few healthy servers in rotation, is on its sorry server or has lost its quorum"

      - alert: CriticalProblem # for example isolation, a critical monitor, or a finding of the diagnosis
        expr: luavs_open_problems{severity="critical", problem!="service-affected"} > 0
        for: 15s # gives Sentinel time to demote a master that has returned
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has the critical problem {{ $labels.problem }}"

      - alert: ServerDown # the first line omits silenced and critical servers, and the last those of a larger outage
        expr: >
          luavs_server_failed and on (instance, service) luavs_open_problems{problem="server-down", severity="warning"}
          unless on (instance, service) luavs_open_problems{problem="service-affected"}
        for: 5m # a flapping server is never down for so long
        labels: {severity: warning}
        annotations:
          summary: "Server {{ $labels.server }} of {{ $labels.name }} has failed"

      - alert: DirectorIneligible # unless another rule reports the cause
        expr: >
          luavs_open_problems{problem="vip-unfit"}
          unless on (instance) (luavs_open_problems{severity="critical"} or luavs_open_problems{problem="track-failed"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not eligible to hold its VIP"

      - alert: Problem # for example a broken check, a failed source or job, or an expiring certificate
        expr: >
          luavs_open_problems{severity="warning", problem!~"server-down|vip-unfit"}
          unless on (instance, service) luavs_open_problems{problem="service-affected"}
          unless (luavs_open_problems{problem="daemon-crashed"} and on (instance) changes(process_start_time_seconds{job="luavs"}[15m]) > 3)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.name $labels.policy $labels.instance }} has the problem {{ $labels.problem }}"

      - alert: ChecksStartLate # set the threshold to a tenth of your shortest check interval
        expr: >
          luavs_check_lateness_seconds{quantile="0.99"} > 0.2
          unless on (instance, policy) luavs_open_problems{problem="checks-late"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The health checks of {{ $labels.policy }} start late"

      - alert: LuaVSKeepsRestarting # an upgrade with a reboot stays below the threshold
        expr: changes(process_start_time_seconds{job="luavs"}[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "LuaVS on {{ $labels.instance }} keeps restarting; see journalctl -u luavs for the cause"

      - alert: LuaVSDown
        expr: up{job="luavs"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "LuaVS on {{ $labels.instance }} does not respond; IPVS keeps forwarding, even to failed servers, but the built-in proxy stops"
