package watch

import (
	"net/netip"
	"testing"
	"time"

	"luavs/cmd/luavs/doctor"
	"luavs/ipvs"
)

// A visit is what the kernel sees of one connection.
type visit struct {
	from    netip.AddrPort
	state   string
	packets []uint64 // their sizes; none for a synchronised connection
	reply   uint64   // its size; 0 for none
}

var (
	stuck          = visit{outsider, "SYN_RECV", []uint64{60, 60}, 0}
	stuckNeighbour = visit{neighbour, "SYN_RECV", []uint64{60, 60}, 0}
	servedByNAT    = visit{outsider, "FIN_WAIT", []uint64{60, 52, 400, 52}, 1000}
)

// receive adds each visit a number of times, from two addresses in turn.
func (d *director) receive(times int, visits ...visit) {
	stats := &d.entry.Destinations[0].Stats
	for i := range times {
		for _, v := range visits {
			if i%2 == 1 && v.from != ownAddr {
				v.from = netip.AddrPortFrom(v.from.Addr().Next(), v.from.Port())
			}
			d.connections = append(d.connections, ipvs.Connection{
				Protocol: d.entry.Protocol, Client: v.from, Virtual: vip, Destination: server, State: v.state, Expires: time.Minute,
			})
			stats.Connections += uint64(min(1, len(v.packets)))
			stats.OutPackets += min(1, v.reply)
			stats.OutBytes += v.reply
			for _, size := range v.packets {
				stats.InPackets++
				stats.InBytes += size
			}
		}
	}
}

func TestTrafficRules(t *testing.T) {
	for name, c := range map[string]struct {
		forward ipvs.ForwardMethod
		visits  []visit
		setUp   func(*director)
		want    doctor.Name
	}{
		"no return path":        {ipvs.NAT, []visit{stuck}, nil, doctor.NATReturnPath},
		"but checks pass":       {ipvs.NAT, []visit{stuck, {ownAddr, "FIN_WAIT", nil, 0}}, nil, doctor.NATReturnPath},
		"neighbour":             {ipvs.NAT, []visit{stuckNeighbour}, nil, doctor.ClientInServerSubnet},
		"neighbour, busy site":  {ipvs.NAT, []visit{stuckNeighbour, servedByNAT}, nil, doctor.ClientInServerSubnet},
		"no VIP":                {ipvs.Direct, []visit{stuck}, nil, doctor.HandshakesIncomplete},
		"Windows, no tunnel":    {ipvs.Tunnel, []visit{{outsider, "SYN_RECV", []uint64{52, 52, 52}, 0}}, nil, doctor.HandshakesIncomplete},
		"tunnel rejects":        {ipvs.Tunnel, []visit{{outsider, "SYN_RECV", []uint64{60}, 108}}, nil, doctor.HandshakesIncomplete},
		"scan of a tunnel":      {ipvs.Tunnel, []visit{{outsider, "SYN_RECV", []uint64{60, 52}, 60}}, nil, ""},
		"idle":                  {ipvs.NAT, nil, nil, ""},
		"synchronised":          {ipvs.NAT, []visit{{outsider, "SYN_RECV", nil, 0}}, nil, ""},
		"asymmetric return":     {ipvs.NAT, []visit{{outsider, "ESTABLISHED", []uint64{60, 52, 52}, 0}}, nil, ""},
		"SYN flood":             {ipvs.Direct, []visit{{outsider, "SYN_RECV", []uint64{60}, 0}}, nil, ""},
		"SYN scan":              {ipvs.Direct, []visit{{outsider, "SYN_RECV", []uint64{44, 40}, 0}}, nil, ""},
		"half-open checks":      {ipvs.Direct, []visit{{outsider, "SYN_RECV", []uint64{60, 52}, 0}}, nil, ""},
		"some clients are lost": {ipvs.Direct, []visit{stuck, {outsider, "FIN_WAIT", []uint64{60, 52, 52, 52}, 0}}, nil, ""},
		"scan with SNAT":        {ipvs.NAT, []visit{{neighbour, "SYN_RECV", []uint64{44, 40}, 44}, servedByNAT}, func(d *director) { d.conntrack = "1" }, ""},
		"one-way UDP":           {ipvs.NAT, []visit{{outsider, "UDP", []uint64{60, 60}, 0}}, func(d *director) { d.entry.Protocol = ipvs.UDP }, ""},
		"dying server":          {ipvs.NAT, []visit{stuck}, func(d *director) { d.failing = []netip.AddrPort{server} }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			for _, clients := range []int{3, 3000} { // fewer and more than a sample has
				d := newDirector(t, c.forward)
				if c.setUp != nil {
					c.setUp(d)
				}
				d.receive(clients, c.visits...)
				d.pass(2 * interval)
				if c.want == "" {
					d.expectLogged(0, 0)
				} else {
					d.expect(c.want)
				}
			}
		})
	}
}

func TestFirewallThatPassesOnlySYNs(t *testing.T) {
	d := newDirector(t, ipvs.Direct)
	d.conntrack = "1"
	d.receive(5, visit{outsider, "SYN_RECV", []uint64{60}, 0})
	d.pass(2 * interval)
	d.expect(doctor.HandshakesIncomplete)
	if f := d.watcher.Diagnosis().Findings[0]; f.Fix != nil {
		t.Errorf("the server is blamed: %+v", f)
	}
}

func TestTrafficFindingEndsWhenAClientIsServed(t *testing.T) {
	d := newDirector(t, ipvs.NAT)
	d.receive(2, stuck)
	d.pass(interval)
	d.expect(doctor.NATReturnPath)
	d.receive(1, servedByNAT)
	d.pass(interval)
	d.expect()
}

func TestTrafficFindingSurvivesARestartAndExpires(t *testing.T) {
	d := newDirector(t, ipvs.NAT)
	d.receive(1, servedByNAT)
	d.pass(interval)
	d.receive(2, stuck)
	d.pass(interval)
	d.start()
	d.pass(time.Minute)
	d.expect(doctor.NATReturnPath)
	d.pass(doctor.FaultLifetime - time.Minute + interval)
	d.expect()
	d.expectLogged(1, 1)
}

func TestProblemOfTheHostIsNotBlamedOnServers(t *testing.T) {
	d := newDirector(t, ipvs.NAT)
	d.ofHost = []doctor.Finding{forwardingOff}
	d.receive(3, stuck)
	d.pass(interval)
	d.expect(doctor.ForwardingOff)
	d.receive(3, stuck)
	d.ofHost = nil
	d.pass(2 * interval)
	d.expect()
}

func TestScanOfFilteredPortsBehindAMarkRaisesNothing(t *testing.T) {
	d := newDirector(t, ipvs.NAT)
	d.entry.ServiceKey = ipvs.ServiceKey{Family: ipvs.INET, FWMark: 7}
	d.receive(100, stuck)
	for i := range d.connections {
		d.connections[i].Protocol = ipvs.TCP
		d.connections[i].Virtual = netip.AddrPortFrom(vip.Addr(), uint16(1+i))
	}
	d.pass(2 * interval)
	d.expectLogged(0, 0)
}

func TestNATClientsThatGiveUpWithoutRetrying(t *testing.T) {
	impatient := visit{outsider, "SYN_RECV", []uint64{60}, 0}
	scanner := visit{outsider, "SYN_RECV", []uint64{44}, 0}
	d := newDirector(t, ipvs.NAT)
	d.receive(4, impatient)
	d.pass(interval)
	d.expect()
	d.receive(1, impatient)
	d.pass(2 * interval)
	d.expect(doctor.NATReturnPath)

	d = newDirector(t, ipvs.NAT)
	d.receive(100, scanner) // which the server's firewall may ignore
	d.pass(2 * interval)
	d.expectLogged(0, 0)
}
