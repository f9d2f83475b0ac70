//go:build kernel && soak

package e2e

import (
	"fmt"
	"strings"
)

// An overloadBalancer starts a load balancer with a virtual server for each site. Those with health checks check every
// two seconds, with their default timeouts and retries. Nothing listens at the address of the sorry server, so its
// clients count as lost.
type overloadBalancer func(*lab, []*overloadSite)

var overloadColumns = []struct {
	name  string
	start overloadBalancer
}{
	{"none", balanceWithoutChecks},
	{"keepalived", balanceWithKeepalived},
	{"haproxy", balanceWithHAProxy},
	{"defaults", balanceWithLuaVS("")},
	{"sorry_server", balanceWithLuaVS(fmt.Sprintf(`policy = policy.standard { sorry_server = "%s:1" },`, ipOf("web4")))},
	{"observe", balanceWithLuaVS("observe = true,")},
	{"fail_open", balanceWithLuaVS("fail_open = true,")},
}

func balanceWithoutChecks(l *lab, sites []*overloadSite) {
	var rules strings.Builder
	for _, site := range sites {
		fmt.Fprintf(&rules, "-A -t %s -s %s\n", site.vip, site.scheduler())
		for _, host := range site.hosts() {
			fmt.Fprintf(&rules, "-a -t %s -r %s:%d -m\n", site.vip, ipOf(host), site.vip.Port())
		}
	}
	l.sh("ipvsadm -R <%s", l.policy("rules", rules.String()))
}

func balanceWithKeepalived(l *lab, sites []*overloadSite) {
	const virtualServer = `virtual_server %s %d {
  protocol TCP
  lb_kind NAT
  lb_algo %s
  delay_loop 2
`
	const realServer = `  real_server %s %d {
    HTTP_GET {
      url {
        path %s
        status_code 200
      }
    }
  }
`
	var conf strings.Builder
	for _, site := range sites {
		fmt.Fprintf(&conf, virtualServer, site.vip.Addr(), site.vip.Port(), site.scheduler())
		for _, host := range site.hosts() {
			fmt.Fprintf(&conf, realServer, ipOf(host), site.vip.Port(), overloadHealthPath)
		}
		conf.WriteString("}\n")
	}
	l.keepalived(conf.String())
}

func balanceWithHAProxy(l *lab, sites []*overloadSite) {
	const proxy = `listen %s
  mode tcp
  bind %s
  balance %s
  option httpchk GET %s
  option redispatch
  timeout connect 5s
  timeout client 30s
  timeout server 30s
`
	algorithms := map[string]string{"wlc": "leastconn", "wrr": "roundrobin"}
	var conf strings.Builder
	for _, site := range sites {
		fmt.Fprintf(&conf, proxy, site.name, site.vip, algorithms[site.scheduler()], overloadHealthPath)
		for _, host := range site.hosts() {
			fmt.Fprintf(&conf, "  server %s %s:%d check\n", host, ipOf(host), site.vip.Port())
		}
	}
	l.haproxy(conf.String())
}

// balanceWithLuaVS adds fields to each virtual server.
func balanceWithLuaVS(fields string) overloadBalancer {
	const virtualServer = `virtual_server %q {
  name = %q, scheduler = %q, check = check.http { path = %q }, %s
`
	return func(l *lab, sites []*overloadSite) {
		var policy strings.Builder
		for _, site := range sites {
			fmt.Fprintf(&policy, virtualServer, site.vip, site.name, site.scheduler(), overloadHealthPath, fields)
			for _, host := range site.hosts() {
				fmt.Fprintf(&policy, "  real_server '%s:%d',\n", ipOf(host), site.vip.Port())
			}
			policy.WriteString("}\n")
		}
		l.sysctl("net.ipv4.vs.expire_nodest_conn", 1) // The package sets it.
		d := l.run(l.policy("overload.lua", policy.String()))
		l.t.Cleanup(func() { l.t.Log(d.logged()) })
	}
}
