package doctor

import (
	"context"
	"errors"
	"iter"
	"net/netip"
	"slices"
	"testing"
	"time"

	"luavs/engine/model/problem"
	"luavs/ipvs"
)

func TestWhichCountersShowWaitingClients(t *testing.T) {
	sent := func(connections, packets, size uint64) counters {
		return counters{connections: connections, in: volume{packets, packets * size}}
	}
	replied := func(size uint64) counters { return sent(1, 1, 60).plus(counters{out: volume{1, size}}) }
	for name, c := range map[string]struct {
		counters
		family  ipvs.Family
		forward ipvs.ForwardMethod
		want    bool
	}{
		"half have retried":       {sent(2, 3, 60), ipvs.INET, ipvs.Direct, true},
		"fewer have":              {sent(3, 4, 60), ipvs.INET, ipvs.Direct, false},
		"five SYNs under NAT":     {sent(5, 5, 60), ipvs.INET, ipvs.NAT, true},
		"five under DR":           {sent(5, 5, 60), ipvs.INET, ipvs.Direct, false},
		"Windows retries":         {sent(1, 3, 52), ipvs.INET, ipvs.Direct, true},
		"a half-open check":       {sent(1, 2, 56), ipvs.INET, ipvs.Direct, false},
		"a scanner":               {sent(9, 27, 44), ipvs.INET, ipvs.NAT, false},
		"the largest SYN":         {sent(1, 12, 68), ipvs.INET, ipvs.Direct, true},
		"payload":                 {sent(1, 3, 69), ipvs.INET, ipvs.Direct, false},
		"too many for a SYN":      {sent(1, 13, 60), ipvs.INET, ipvs.Direct, false},
		"IPv6":                    {sent(1, 3, 80), ipvs.INET6, ipvs.Direct, true},
		"a reply":                 {replied(100), ipvs.INET, ipvs.NAT, false},
		"ICMP errors under NAT":   {replied(88), ipvs.INET, ipvs.NAT, true},
		"those of IPv6":           {replied(128), ipvs.INET6, ipvs.NAT, true},
		"ICMP errors of a tunnel": {replied(100), ipvs.INET, ipvs.Tunnel, true},
	} {
		if got := c.mayBeUnanswered(c.family, c.forward) && c.showFailures(c.family, c.forward == ipvs.NAT); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

// A flow is the traffic of one server, which is read every five seconds.
type flow struct {
	Traffic
	entry     ipvs.Entry
	server    *ipvs.DestinationEntry
	sample    Sample
	now       time.Time
	explained bool
	silence   problem.Silence
}

func newFlow(forward ipvs.ForwardMethod) *flow {
	s := newScene()
	f := &flow{entry: s.table[s.service.ServiceKey], now: time.Unix(1000, 0)}
	f.entry.Service, f.server = s.service.Service, &f.entry.Destinations[0]
	f.server.Forward = forward
	f.sample = Sample{attempts: map[netip.Addr][]attempt{}, own: []netip.Prefix{netip.MustParsePrefix("192.168.0.254/24")}}
	return f
}

// connect adds a connection of three packets, which are SYNs if it stalls.
func (f *flow) connect(from netip.Addr, stalls bool) {
	f.now = f.now.Add(time.Second)
	size := uint64(500)
	if stalls {
		size = usualSYN
	}
	f.server.Stats.Connections++
	f.server.Stats.InPackets += 3
	f.server.Stats.InBytes += 3 * size
	host := f.server.Addr.Addr()
	f.sample.attempts[host] = append(f.sample.attempts[host], attempt{client: from, virtual: f.entry.Addr, serverPort: 80, halfOpen: stalls, lastPacket: f.now})
}

func (f *flow) count() {
	f.now = f.now.Add(5 * time.Second)
	f.Count([]Reading{{Name: "web", Entry: &f.entry, At: f.now, Silence: f.silence, Explained: func(netip.AddrPort) bool { return f.explained }}}, f.now)
}

func (f *flow) read() {
	f.count()
	if f.NeedsSample() {
		f.sample.readAt = f.now
		f.Judge(&f.sample, Site{})
	}
}

func TestFindingsFromTraffic(t *testing.T) {
	type steps = []func(*flow)
	neighbour := netip.MustParseAddr("192.168.0.9")
	read := (*flow).read
	stall := func(from netip.Addr) func(*flow) { return func(f *flow) { f.connect(from, true) } }
	one, other := stall(client), stall(client.Next())
	stalls := func(f *flow) { one(f); other(f) }
	served := func(f *flow) { f.connect(client, false) }
	oneNear := stall(neighbour)
	near := func(f *flow) { oneNear(f); f.connect(neighbour.Next(), true) }
	wait := func(d time.Duration) func(*flow) { return func(f *flow) { f.now = f.now.Add(d) } }
	mark := func(f *flow) { f.entry.ServiceKey = ipvs.MarkKey(7, ipvs.INET) }
	allPorts := func(f *flow) { f.entry.Addr = netip.AddrPortFrom(f.entry.Addr.Addr(), 0) }
	servedAtOtherVIP := func(f *flow) {
		host := f.server.Addr.Addr()
		a := attempt{client: router, virtual: netip.MustParseAddrPort("10.0.0.9:80"), serverPort: 80, lastPacket: f.now}
		f.sample.attempts[host] = append(f.sample.attempts[host], a)
	}
	restart := func(f *flow) {
		faults := f.Faults()
		f.Traffic = Traffic{}
		clear(f.sample.attempts)
		f.Restore(faults)
	}
	for name, c := range map[string]struct {
		forward ipvs.ForwardMethod
		steps   steps
		want    Name
	}{
		"served":                      {ipvs.NAT, steps{served}, ""},
		"NAT":                         {ipvs.NAT, steps{stalls}, NATReturnPath},
		"one banned client":           {ipvs.NAT, steps{one, one, one, one, one}, ""},
		"one banned neighbour":        {ipvs.NAT, steps{oneNear, oneNear, oneNear, served}, ""},
		"silenced":                    {ipvs.NAT, steps{stalls, func(f *flow) { f.silence = problem.Silence{"nat-return-path"} }}, ""},
		"DR":                          {ipvs.Direct, steps{stalls}, HandshakesIncomplete},
		"a neighbour":                 {ipvs.NAT, steps{near}, ClientInServerSubnet},
		"a neighbour under DR":        {ipvs.Direct, steps{near}, HandshakesIncomplete},
		"three neighbours and others": {ipvs.NAT, steps{near, oneNear, served}, ClientInServerSubnet},
		"two neighbours and others":   {ipvs.NAT, steps{near, served}, ""},
		"neighbours with source NAT":  {ipvs.NAT, steps{near, near, near, served, func(f *flow) { f.sample.tracked = true }}, ""},
		"weight 0":                    {ipvs.NAT, steps{stalls, func(f *flow) { f.server.Weight = 0 }}, ""},
		"UDP":                         {ipvs.NAT, steps{stalls, func(f *flow) { f.entry.Protocol = ipvs.UDP }}, ""},
		"its check fails":             {ipvs.NAT, steps{stalls, func(f *flow) { f.explained = true }}, ""},
		"its check failed just now":   {ipvs.NAT, steps{served, func(f *flow) { f.explained = true }, read, stalls, func(f *flow) { f.explained = false }}, ""},
		"only half are in the table":  {ipvs.NAT, steps{stalls, func(f *flow) { clear(f.sample.attempts) }, stalls}, ""},

		"a client gets through":              {ipvs.NAT, steps{stalls, read, served}, ""},
		"but not an affected one":            {ipvs.NAT, steps{near, read, served}, ClientInServerSubnet},
		"another forwarding method":          {ipvs.NAT, steps{stalls, read, func(f *flow) { f.server.Forward = ipvs.Direct }}, ""},
		"it leaves the rotation":             {ipvs.NAT, steps{stalls, read, func(f *flow) { f.server.Weight = 0 }}, ""},
		"90 seconds later":                   {ipvs.NAT, steps{stalls, read, wait(80 * time.Second)}, NATReturnPath},
		"91 seconds later":                   {ipvs.NAT, steps{stalls, read, wait(81 * time.Second)}, ""},
		"after a restart":                    {ipvs.NAT, steps{stalls, read, restart}, NATReturnPath},
		"DR has served a client just before": {ipvs.Direct, steps{served, read, func(f *flow) { f.sample.attempts[f.server.Addr.Addr()][0].lastPacket = f.now }, stalls}, ""},
		"the counters were zeroed":           {ipvs.NAT, steps{served, served, read, func(f *flow) { f.server.Stats = ipvs.Stats{} }, stalls}, NATReturnPath},
		"clients of another virtual server":  {ipvs.NAT, steps{stalls, func(f *flow) { f.entry.Addr = netip.MustParseAddrPort("10.0.0.1:81") }}, ""},
		"a mark, and two clients of a port":  {ipvs.NAT, steps{stalls, mark}, ""},
		"port 0":                             {ipvs.Direct, steps{stalls, one, allPorts}, HandshakesIncomplete},
		"port 0, and another VIP that works": {ipvs.Direct, steps{stalls, one, allPorts, servedAtOtherVIP}, HandshakesIncomplete},
		"a mark, and three":                  {ipvs.NAT, steps{stalls, one, mark}, NATReturnPath},
	} {
		f := newFlow(c.forward)
		for _, step := range append(c.steps, read) {
			step(f)
		}
		var want []string
		if c.want != "" {
			want = []string{"problem " + string(c.want) + " [web]"}
		}
		if got := summaries(FromTraffic(f.Findings())); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestAServiceWithManyPortsIsNotJudgedByTheClientsOfOnePort(t *testing.T) {
	mail := netip.MustParseAddrPort("10.0.0.1:25")
	allPorts := ipvs.AddrKey(ipvs.TCP, netip.AddrPortFrom(mail.Addr(), 0))
	for _, key := range []ipvs.ServiceKey{ipvs.MarkKey(7, ipvs.INET), allPorts} {
		f := newFlow(ipvs.Direct)
		for _, from := range []netip.Addr{client, client.Next(), client} {
			f.connect(from, true)
		}
		f.entry.ServiceKey = key
		host := f.server.Addr.Addr()
		f.sample.attempts[host] = append(f.sample.attempts[host], attempt{client: router, virtual: mail, serverPort: mail.Port(), lastPacket: f.now})
		mailServer := ipvs.DestinationEntry{
			Destination: ipvs.Destination{Addr: netip.AddrPortFrom(host, mail.Port()), Weight: 1, Forward: ipvs.Direct},
			Stats:       ipvs.Stats{Connections: 1, InPackets: 3, InBytes: 1500},
		}
		mailEntry := ipvs.Entry{Service: ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.TCP, mail)}, Destinations: []ipvs.DestinationEntry{mailServer}}
		never := func(netip.AddrPort) bool { return false }
		f.sample.readAt = f.now

		f.Count([]Reading{{Name: "web", Entry: &f.entry, At: f.now, Explained: never}, {Name: "mail", Entry: &mailEntry, At: f.now, Explained: never}}, f.now)
		f.Judge(&f.sample, Site{})

		want := []string{"problem handshakes-incomplete [web]"}
		if got := summaries(f.Findings()); !slices.Equal(got, want) {
			t.Errorf("%v: got %q, want %q", key, got, want)
		}
	}
}

func TestTheDirectorIsNotToldToHideItsOwnVIP(t *testing.T) {
	for server, wantFix := range map[string]bool{"192.168.0.1:80": true, "192.168.0.254:80": false} {
		f := newFlow(ipvs.Direct)
		f.server.Addr = netip.MustParseAddrPort(server)
		f.connect(client, true)
		f.connect(client.Next(), true)

		f.read()

		if got := f.Findings(); len(got) != 1 || slices.Contains(got[0].Fix, hideFromARP) != wantFix {
			t.Errorf("%s: got %+v, want one finding, with the setup of a real server: %v", server, got, wantFix)
		}
	}
}

// A connectionList is a [ConnectionTable] with the kernel's default settings.
type connectionList struct {
	*ipvs.Memory
	all []ipvs.Connection
}

func (l connectionList) Connections(ipvs.ConnectionFilter) iter.Seq2[ipvs.Connection, error] {
	return func(yield func(ipvs.Connection, error) bool) {
		for _, c := range l.all {
			if !yield(c, nil) {
				return
			}
		}
	}
}

func TestASampleCanBeCancelled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := ReadSample(ctx, connectionList{ipvs.NewMemory(), []ipvs.Connection{{Template: true}}}, nil, time.Now())
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

func TestASampleHasTheTCPConnectionsOfClients(t *testing.T) {
	now, own := time.Unix(1000, 0), netip.MustParsePrefix("192.168.0.254/24")
	for name, c := range map[string]struct {
		ipvs.Connection
		idle time.Duration // zero: it is omitted
	}{
		"half-open":    {ipvs.Connection{Protocol: ipvs.TCP, State: "SYN_RECV", Expires: 55 * time.Second}, 5 * time.Second},
		"established":  {ipvs.Connection{Protocol: ipvs.TCP, State: "ESTABLISHED", Expires: 14 * time.Minute}, time.Minute},
		"closing":      {ipvs.Connection{Protocol: ipvs.TCP, State: "FIN_WAIT", Expires: time.Minute}, time.Minute},
		"UDP":          {ipvs.Connection{Protocol: ipvs.UDP}, 0},
		"a template":   {ipvs.Connection{Protocol: ipvs.TCP, Template: true}, 0},
		"health check": {ipvs.Connection{Protocol: ipvs.TCP, Client: netip.AddrPortFrom(own.Addr(), 1)}, 0},
	} {
		s, err := ReadSample(t.Context(), connectionList{ipvs.NewMemory(), []ipvs.Connection{c.Connection}}, []netip.Prefix{own}, now)
		if err != nil {
			t.Fatal(err)
		}
		var want []attempt
		if c.idle > 0 {
			want = []attempt{{halfOpen: c.State == "SYN_RECV", lastPacket: now.Add(-c.idle)}}
		}
		if got := s.attempts[c.Destination.Addr()]; !slices.Equal(got, want) || s.tracked || s.truncated {
			t.Errorf("%s: got %+v, want %+v", name, s, want)
		}
	}
}

func TestHealthyTrafficIsSampledOnlyForNewClients(t *testing.T) {
	for _, forward := range []ipvs.ForwardMethod{ipvs.NAT, ipvs.Direct} {
		f := newFlow(forward)
		f.connect(client, false)
		f.count()
		if !f.NeedsSample() {
			t.Errorf("%v: it needs no sample for a new client", forward)
		}
		f.Judge(&f.sample, Site{})
		f.count()
		if f.NeedsSample() {
			t.Errorf("%v: it needs a sample without new clients", forward)
		}
	}
}
