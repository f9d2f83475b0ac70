//go:build kernel

package e2e

import (
	"fmt"
	"net"
	"slices"
	"syscall"
	"time"
)

// onProxies returns the situations that apply to a pair of proxies, with such a pair in place of their directors.
func onProxies(situations []drillSituation) (all []drillSituation) {
	for _, s := range situations {
		if s.fault.needsIPVS || s.site.needsIPVS {
			continue
		}
		s.site.name = "proxy-" + s.site.name
		s.site.proxied, s.site.alone, s.site.direct = true, false, false
		all = append(all, s)
	}
	return all
}

// These limits leave room for manyClients, but idle connections soon reach them.
const (
	fewFiles     = 256
	fewPorts     = 20
	lowThreshold = 40
)

// proxySituations returns what can happen only where the daemon itself carries the connections.
func proxySituations() []drillSituation {
	plain := drillSite{name: "plain", clients: manyClients, healthPort: true, without: []string{"observe"}}
	small := drillSite{name: "small", clients: manyClients, maxFiles: fewFiles}
	capped := drillSite{name: "capped", clients: manyClients, serverFields: fmt.Sprint("upper_threshold = ", lowThreshold)}
	strict := drillSite{name: "strict", clients: manyClients, vrrpFields: "fit = function() return #ports[1]:down() == 0 end,"}
	sticky := drillSite{name: "sticky", clients: manyClients, sessions: true, fields: "persistence = 300,"}
	unplannedFailover := []drillPromise{backupServes, failoverIsReported}

	return slices.Concat(
		plain.meets(
			crossedFault("web-port-closed"),
			drillEvent{name: "one-web-port-closed", promises: []drillPromise{nobodyFails}, happen: func(d *drill) {
				d.closePorts(oneOfFarm, drillWebPort)
			}},
			drillEvent{name: "no-local-ports", happen: (*drill).useUpLocalPorts},
			drillEvent{name: "daemon-frozen", promises: unplannedFailover, happen: (*drill).freezeMaster},
			drillEvent{name: "daemon-killed", promises: unplannedFailover, happen: func(d *drill) {
				master := d.master()
				d.daemons[master].die(syscall.SIGKILL)
				d.elapse(time.Second) // This is the packaged unit's RestartSec.
				d.boot(master)
			}},
		),
		small.meets(drillEvent{name: "no-descriptors", happen: func(d *drill) { d.holdConnections(fewFiles / 2) }}),
		capped.meets(drillEvent{name: "all-at-threshold", happen: func(d *drill) { d.holdConnections(lowThreshold * len(wholeFarm)) }}),
		strict.meets(drillEvent{name: "ineligible-daemon-frozen", promises: []drillPromise{backupServes}, happen: func(d *drill) {
			d.closePorts(oneOfFarm, drillWebPort)
			d.elapse(drillCalm)
			d.freezeMaster()
		}}),
		sticky.meets(drillEvent{name: "upgrade", promises: []drillPromise{nobodyFails}, happen: func(d *drill) {
			master := d.daemons[d.master()]
			d.must(master.cmd.Process.Signal(syscall.SIGUSR2))
			master.awaitHandOver()
		}}),
	)
}

// freezeMaster stops the daemon, but not its VRRP process.
func (d *drill) freezeMaster() {
	process := d.daemons[d.master()].cmd.Process
	d.must(process.Signal(syscall.SIGSTOP))
	thaw := func() { process.Signal(syscall.SIGCONT) }
	d.onRepair(thaw)
	d.t.Cleanup(thaw)
}

// useUpLocalPorts spares the health port and the pager, because each destination has the whole range.
func (d *drill) useUpLocalPorts() {
	const setting, usual, first = "net.ipv4.ip_local_port_range", "32768 60999", 20000
	master := d.master()
	d.setSysctl(master, setting, fmt.Sprint(first, first+fewPorts-1))
	d.onRepair(func() { d.setSysctl(master, setting, usual) })
	d.holdConnections(fewPorts * len(wholeFarm))
}

// holdConnections keeps idle connections to the VIP until the repair. It then resets them, so that none lingers.
func (d *drill) holdConnections(count int) {
	dialer := net.Dialer{Timeout: drillPatience, KeepAlive: noKeepAlive}
	for range count {
		var conn net.Conn
		d.on("client", func() error {
			conn, _ = dialer.Dial("tcp", d.inFamily("10.0.0.1:80")) // A full proxy may refuse the last ones.
			return nil
		})
		if conn == nil {
			continue
		}
		d.must(conn.(*net.TCPConn).SetLinger(0))
		reset := func() { conn.Close() }
		d.onRepair(reset)
		d.t.Cleanup(reset)
	}
}
