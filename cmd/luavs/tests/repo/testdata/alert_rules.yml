# For promtool test rules. Each fault must fire exactly one alert.
rule_files: [../../../../../docs/alerts.yml]
evaluation_interval: 5s
tests:

  - name: a server fails
    interval: 1m
    input_series:
      - series: 'luavs_server_failed{instance="lb1",server="192.168.0.1:80",policy="web.lua",name="shop",service="tcp 10.0.0.1:80"}'
        values: 1+0x10
      - series: 'luavs_open_problems{instance="lb1",problem="server-down",severity="warning",policy="web.lua",name="shop",service="tcp 10.0.0.1:80"}'
        values: 1+0x10
    promql_expr_test: &one_alert
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [{value: 1}]}
    alert_rule_test:
      - alertname: ServerDown
        eval_time: 10m
        exp_alerts:
          - exp_labels: {instance: "lb1", server: "192.168.0.1:80", policy: "web.lua", name: "shop", service: "tcp 10.0.0.1:80", severity: "warning"}
            exp_annotations: {summary: "Server 192.168.0.1:80 of shop has failed"}

  - name: a critical monitor fails
    interval: 1m
    input_series:
      - series: 'luavs_server_failed{instance="w",server="10.0.0.1:80",name="witness",service="monitor 1"}'
        values: 1+0x10
      - series: 'luavs_open_problems{instance="w",problem="server-down",severity="critical",name="witness",service="monitor 1"}'
        values: 1+0x10
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing",severity="critical"})', eval_time: 30s, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [{value: 1}]}

  - name: all servers fail
    interval: 1m
    input_series:
      - series: 'luavs_open_problems{instance="lb1",problem="service-affected",severity="critical",policy="web.lua",name="shop",service="tcp 10.0.0.1:80"}'
        values: 1+0x10
      - series: 'luavs_server_failed{instance="lb1",server="192.168.0.1:80",policy="web.lua",name="shop",service="tcp 10.0.0.1:80"}'
        values: 1+0x10
      - series: 'luavs_open_problems{instance="lb1",problem="server-down",severity="warning",policy="web.lua",name="shop",service="tcp 10.0.0.1:80"}'
        values: 1+0x10
      - series: 'luavs_open_problems{instance="lb1",problem="source-failed",severity="warning",policy="web.lua",name="shop",service="tcp 10.0.0.1:80"}'
        values: 1+0x10
      - series: 'luavs_open_problems{instance="lb1",problem="vip-unfit",severity="warning",policy="web.lua"}'
        values: 1+0x10
    promql_expr_test: *one_alert
    alert_rule_test:
      - alertname: ClientsAffected
        eval_time: 10m
        exp_alerts:
          - exp_labels: {instance: "lb1", problem: "service-affected", severity: "critical", policy: "web.lua", name: "shop", service: "tcp 10.0.0.1:80"}
            exp_annotations: {summary: "shop has too few healthy servers in rotation, is on its sorry server or has lost its quorum"}

  - name: only a lasting split brain fires
    interval: 5s
    input_series:
      - series: 'luavs_open_problems{instance="lb1",problem="split-brain",severity="critical",name="brief"}'
        values: 1+0x2 stale
      - series: 'luavs_open_problems{instance="lb1",problem="split-brain",severity="critical",name="lasting"}'
        values: 1+0x10
    promql_expr_test:
      - expr: 'count by (name) (count_over_time(ALERTS{alertstate="firing"}[1m]))'
        eval_time: 30s
        exp_samples: [{labels: '{name="lasting"}', value: 1}]

  - name: a split brain keeps firing after a gap in the scrapes
    interval: 5s
    input_series:
      - series: 'luavs_open_problems{instance="lb1",problem="split-brain",severity="critical"}'
        values: 1+0x9 stale 1+0x10
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="CriticalProblem",alertstate="firing"})'
        eval_time: 75s
        exp_samples: [{labels: '{}', value: 1}]

  - name: a server flaps
    interval: 1m
    input_series:
      - series: 'luavs_open_problems{instance="lb1",problem="server-flapping",severity="warning",policy="web.lua",name="shop",service="tcp 10.0.0.1:80"}'
        values: 1+0x10
      - series: 'luavs_server_failed{instance="lb1",server="192.168.0.1:80",policy="web.lua",name="shop",service="tcp 10.0.0.1:80"}'
        values: 1 1 1 stale 1 1 stale 1 1 1 1
      - series: 'luavs_open_problems{instance="lb1",problem="server-down",severity="warning",policy="web.lua",name="shop",service="tcp 10.0.0.1:80"}'
        values: 1 1 1 stale 1 1 stale 1 1 1 1
    promql_expr_test: *one_alert
    alert_rule_test:
      - alertname: Problem
        eval_time: 10m
        exp_alerts:
          - exp_labels: {instance: "lb1", problem: "server-flapping", severity: "warning", policy: "web.lua", name: "shop", service: "tcp 10.0.0.1:80"}
            exp_annotations: {summary: "shop has the problem server-flapping"}

  - name: a server is dead while another one flaps
    interval: 1m
    input_series:
      - series: 'luavs_open_problems{instance="lb1",problem="server-flapping",severity="warning",policy="web.lua",name="shop",service="tcp 10.0.0.1:80"}'
        values: 1+0x10
      - series: 'luavs_server_failed{instance="lb1",server="192.168.0.1:80",policy="web.lua",name="shop",service="tcp 10.0.0.1:80"}'
        values: 1+0x10
      - series: 'luavs_open_problems{instance="lb1",problem="server-down",severity="warning",policy="web.lua",name="shop",service="tcp 10.0.0.1:80"}'
        values: 1+0x10
    alert_rule_test:
      - alertname: ServerDown
        eval_time: 10m
        exp_alerts:
          - exp_labels: {instance: "lb1", server: "192.168.0.1:80", policy: "web.lua", name: "shop", service: "tcp 10.0.0.1:80", severity: "warning"}
            exp_annotations: {summary: "Server 192.168.0.1:80 of shop has failed"}

  - name: the director is isolated
    interval: 1m
    input_series:
      - series: 'luavs_open_problems{instance="lb1",problem="isolated",severity="critical",policy="web.lua"}'
        values: 1+0x10
      - series: 'luavs_server_failed{instance="lb1",server="192.168.0.1:80",policy="web.lua",name="shop",service="tcp 10.0.0.1:80"}'
        values: 1+0x10
    promql_expr_test: *one_alert
    alert_rule_test:
      - alertname: CriticalProblem
        eval_time: 10m
        exp_alerts:
          - exp_labels: {instance: "lb1", problem: "isolated", severity: "critical", policy: "web.lua"}
            exp_annotations: {summary: "lb1 has the critical problem isolated"}

  - name: the director is ineligible
    interval: 1m
    input_series:
      - series: 'luavs_open_problems{instance="lb1",problem="vip-unfit",severity="warning",policy="web.lua"}'
        values: 1+0x10
    promql_expr_test: *one_alert
    alert_rule_test:
      - alertname: DirectorIneligible
        eval_time: 10m
        exp_alerts:
          - exp_labels: {instance: "lb1", problem: "vip-unfit", severity: "warning", policy: "web.lua"}
            exp_annotations: {summary: "lb1 is not eligible to hold its VIP"}

  - name: the service behind a VIP fails everywhere
    interval: 1m
    input_series:
      - series: 'luavs_open_problems{instance="lb1",problem="vip-unserved",severity="critical"}'
        values: 1+0x10
      - series: 'luavs_open_problems{instance="lb1",problem="vip-unfit",severity="warning"}'
        values: 1+0x10
    promql_expr_test: *one_alert
    alert_rule_test:
      - alertname: CriticalProblem
        eval_time: 10m
        exp_alerts:
          - exp_labels: {instance: "lb1", problem: "vip-unserved", severity: "critical"}
            exp_annotations: {summary: "lb1 has the critical problem vip-unserved"}

  - name: a tracked check fails
    interval: 1m
    input_series:
      - series: 'luavs_open_problems{instance="lb1",problem="track-failed",severity="warning",policy="web.lua"}'
        values: 1+0x10
      - series: 'luavs_open_problems{instance="lb1",problem="vip-unfit",severity="warning",policy="web.lua"}'
        values: 1+0x10
    promql_expr_test: *one_alert
    alert_rule_test:
      - alertname: Problem
        eval_time: 10m
        exp_alerts:
          - exp_labels: {instance: "lb1", problem: "track-failed", severity: "warning", policy: "web.lua"}
            exp_annotations: {summary: "web.lua has the problem track-failed"}

  - name: saved state is lost
    interval: 1m
    input_series:
      - series: 'luavs_open_problems{instance="lb1",problem="state-lost",severity="warning"}'
        values: 1+0x10
    promql_expr_test: *one_alert
    alert_rule_test:
      - alertname: Problem
        eval_time: 10m
        exp_alerts:
          - exp_labels: {instance: "lb1", problem: "state-lost", severity: "warning"}
            exp_annotations: {summary: "lb1 has the problem state-lost"}

  - name: the daemon crashes once
    interval: 1m
    input_series:
      - series: 'process_start_time_seconds{instance="lb1",job="luavs"}'
        values: 1 2+0x9
      - series: 'luavs_open_problems{instance="lb1",problem="daemon-crashed",severity="warning"}'
        values: _ 1+0x9
    promql_expr_test: *one_alert
    alert_rule_test:
      - alertname: Problem
        eval_time: 10m
        exp_alerts:
          - exp_labels: {instance: "lb1", problem: "daemon-crashed", severity: "warning"}
            exp_annotations: {summary: "lb1 has the problem daemon-crashed"}

  - name: the daemon keeps crashing, while another director is upgraded and rebooted
    interval: 1m
    input_series:
      - series: 'process_start_time_seconds{instance="lb1",job="luavs"}'
        values: 1+1x10
      - series: 'luavs_open_problems{instance="lb1",problem="daemon-crashed",severity="warning"}'
        values: _ 1+0x9
      - series: 'process_start_time_seconds{instance="lb2",job="luavs"}'
        values: 1 2 2 _ 3+0x6
    promql_expr_test: *one_alert
    alert_rule_test:
      - alertname: LuaVSKeepsRestarting
        eval_time: 10m
        exp_alerts:
          - exp_labels: {instance: "lb1", job: "luavs", severity: "warning"}
            exp_annotations: {summary: "LuaVS on lb1 keeps restarting; see journalctl -u luavs for the cause"}

  - name: checks start a little late
    interval: 1m
    input_series:
      - series: 'luavs_check_lateness_seconds{instance="lb1",quantile="0.99",policy="web.lua"}'
        values: 1+0x10
    promql_expr_test: *one_alert
    alert_rule_test:
      - alertname: ChecksStartLate
        eval_time: 10m
        exp_alerts:
          - exp_labels: {instance: "lb1", quantile: "0.99", policy: "web.lua", severity: "warning"}
            exp_annotations: {summary: "The health checks of web.lua start late"}

  - name: checks start very late
    interval: 1m
    input_series:
      - series: 'luavs_open_problems{instance="lb1",problem="checks-late",severity="warning",policy="web.lua"}'
        values: 1+0x10
      - series: 'luavs_check_lateness_seconds{instance="lb1",quantile="0.99",policy="web.lua"}'
        values: 1+0x10
    promql_expr_test: *one_alert
    alert_rule_test:
      - alertname: Problem
        eval_time: 10m
        exp_alerts:
          - exp_labels: {instance: "lb1", problem: "checks-late", severity: "warning", policy: "web.lua"}
            exp_annotations: {summary: "web.lua has the problem checks-late"}

  - name: the daemon is down
    interval: 1m
    input_series:
      - series: 'up{instance="lb1",job="luavs"}'
        values: 0+0x10
    promql_expr_test: *one_alert
    alert_rule_test:
      - alertname: LuaVSDown
        eval_time: 10m
        exp_alerts:
          - exp_labels: {instance: "lb1", job: "luavs", severity: "critical"}
            exp_annotations: {summary: "LuaVS on lb1 does not respond; IPVS keeps forwarding, even to failed servers, but the built-in proxy stops"}
