# Starter alerting rules for Prometheus. When one fires, run luavs status for details.
groups:
  - name: luavs
    rules:
      - alert: ClientsAffected # no server is in rotation, the quorum is lost, or the sorry server is active
        expr: luavs_condition{condition="bad"} == 1
        for: 10s
      - alert: DirectorInTrouble # for example a failed server, a policy error, a rejected IPVS change or isolation
        expr: sum without (condition) (luavs_verdict{condition=~"bad|warn"}) > 0
        for: 5m
      - alert: CriticalProblem # for example isolation, or a finding of the diagnosis; ClientsAffected covers the rest
        expr: luavs_open_problems{severity="critical", problem!="service-affected"} > 0
        for: 10s
      - alert: Problem # the label problem says which: a broken check, a failed source or job, an expiring certificate and so on
        expr: luavs_open_problems{severity="warning"} > 0
        for: 5m
      - alert: ChecksStartLate # set the threshold to a tenth of your shortest check interval
        expr: luavs_check_lateness_seconds{quantile="0.99"} > 0.2
        for: 5m
      - alert: LuaVSDown # traffic continues, but failed servers remain in rotation
        expr: up{job="luavs"} == 0
        for: 1m
