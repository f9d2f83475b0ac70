# Alerts for Prometheus to start with. luavs status says more about each.
groups:
  - name: luavs
    rules:
      - alert: ClientsAffected # no server in rotation, the quorum is lost, or the sorry server answers
        expr: luavs_condition{condition="bad"} == 1
        for: 10s
      - alert: DirectorInTrouble # a server is down, a file has a mistake, the kernel rejects a change, no server responds ...
        expr: sum without (condition) (luavs_verdict{condition=~"bad|warn"}) > 0
        for: 5m
      - alert: ChecksStartLate # a tenth of your shortest "every"
        expr: luavs_check_lateness_seconds{quantile="0.99"} > 0.2
        for: 5m
      - alert: LuaVSDown # traffic continues, but dead servers stay in rotation
        expr: up{job="luavs"} == 0
        for: 1m
