package doctor

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/cmd/luavs/doctor/firewall"
	"luavs/cmd/luavs/doctor/packet"
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
)

// An inspection has the facts that are too costly to read continuously.
type inspection struct {
	table          map[ipvs.ServiceKey]ipvs.Entry // nil if it could not be read
	noIPVS         bool
	buckets        int                              // of the connection table; 0 if unknown
	waiting        map[ipvs.ServiceKey][]netip.Addr // some clients whose handshake is incomplete
	missingModules map[string]string                // why each cannot be loaded
	sockets        hostcheck.Sockets
	boot           *bootSettings

	firewall        firewall.Ruleset
	partialFirewall bool // a rule that was not read may set a mark

	pinned  map[neighbour]packet.MAC
	learned map[ipvs.Family]int
	replies map[packet.SYN]packet.Reply
}

// Inspect returns all facts that can be read without sending a packet. It takes the result of reading the
// IPVS table.
func Inspect(ctx context.Context, site Site, table ipvs.Table, tableErr error) *Facts {
	f := Read(site)
	f.inspection = &inspection{sockets: hostcheck.LocalSockets(), noIPVS: errors.Is(tableErr, ipvs.ErrUnavailable)}
	if site.needsIPVS() {
		f.missed("the IPVS table", tableErr)
	}
	if tableErr == nil {
		f.table = map[ipvs.ServiceKey]ipvs.Entry{}
		for _, e := range table {
			f.table[e.ServiceKey] = e
		}
		f.missed("the connection table", f.readConnections(ctx))
		f.missed("the size of the connection table", f.readBuckets())
		f.waiting = f.connections.waitingClients()
		f.missed("the sync daemons", f.readSyncDaemons())
	}
	f.readSysctls(vsConntrack, conntrackLoose, vsExpireNodest, vsExpireDrained, modulesDisabled, ipv4Neighbours, ipv6Neighbours)
	f.readSysctls(vsSyncRefresh, vsSyncThreshold, conntrackLiberal)
	f.inspectLink(allLinks)
	for _, l := range f.links {
		f.inspectLink(l)
	}
	run := operatorRunner(ctx)
	f.readFilters(site, run)
	f.readModules(site, run)
	f.missed("neighbours and routes to clients", f.inspectNetwork(site))
	boot, err := readBootSettings("/")
	f.boot = boot
	f.missed("the settings for the next boot", err)
	return f
}

func (f *Facts) inspectLink(l link) {
	f.readSysctls(l.ipv4("rp_filter"), l.ipv4("arp_ignore"), l.ipv4("accept_local"), l.ipv4("send_redirects"),
		l.ipv6("disable_ipv6"), l.ipv6("proxy_ndp"))
	if l.vrf {
		f.missed("routing within VRFs", fmt.Errorf("%s is one", l.name))
	}
}

// readFilters reads the firewall, and notes what else may mark or drop packets.
func (f *Facts) readFilters(site Site, run firewall.Runner) {
	rules, err := firewall.Read(run)
	f.firewall, f.partialFirewall = rules, err != nil
	f.missed("the whole firewall", err)
	f.missed("tc filters", ruleOutIngressFilters())
	for _, l := range f.links {
		if l.xdp {
			f.missed("XDP programs", fmt.Errorf("%s has one", l.name))
		}
	}
	f.marked, f.unmarked = map[ipvs.ServiceKey][]firewall.Destination{}, map[ipvs.ServiceKey]bool{}
	for _, s := range site.Services {
		if s.FWMark == 0 {
			continue
		}
		destinations, possible := rules.Marked(s.ServiceKey)
		f.unmarked[s.ServiceKey] = !possible
		if possible {
			f.marked[s.ServiceKey] = destinations
		}
	}
}

// ruleOutIngressFilters returns an error unless it is certain that no interface has tc filters for incoming packets.
func ruleOutIngressFilters() error {
	socket, err := dialRouting()
	if err != nil {
		return err
	}
	defer socket.Close()
	hasFilters, err := socket.hasIngressFilters()
	if hasFilters {
		return errors.New("an interface has an ingress or clsact qdisc")
	}
	return err
}

// entrances returns where clients send the packets of a service. For a firewall mark, these are the
// single addresses that the rules name, since not every address of a network need be in use.
func (f *Facts) entrances(s Service) []ipvs.ServiceKey {
	if s.FWMark == 0 {
		return []ipvs.ServiceKey{s.ServiceKey}
	}
	var all []ipvs.ServiceKey
	for _, d := range f.marked[s.ServiceKey] {
		if d.Network.IsSingleIP() {
			all = append(all, d.Example)
		}
	}
	return all
}

// namedVIPs returns the addresses of the entrances of a service.
func (f *Facts) namedVIPs(s Service) (all []netip.Addr) {
	for _, at := range f.entrances(s) {
		all = append(all, at.Addr.Addr())
	}
	return all
}

// clientsOf returns the clients whose way back is examined.
func (f *Facts) clientsOf(site Site, at ipvs.ServiceKey) []netip.Addr {
	if at.Addr.Addr().IsLoopback() {
		return nil
	}
	if named := site.clientsIn(at.Family); len(named) > 0 {
		return named
	}
	return append([]netip.Addr{remoteClient[at.Family]}, f.waiting[at]...)
}

func (site Site) clientsIn(family ipvs.Family) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(site.Clients), func(a netip.Addr) bool { return ipvs.FamilyOf(a) != family })
}

func (f *Facts) inspectNetwork(site Site) error {
	socket, err := dialRouting()
	if err != nil {
		return err
	}
	defer socket.Close()
	var vips, lookups []lookup
	for _, destinations := range f.marked {
		for _, d := range destinations {
			vips = append(vips, lookup{to: d.Example.Addr.Addr()})
		}
	}
	errVIPs := f.readRoutes(socket, vips) // the way back depends on whether this host has them
	for _, peer := range site.SharePeers {
		lookups = append(lookups, lookup{to: peer.Addr()})
	}
	for _, s := range site.Services {
		lookups = append(lookups, lookup{to: remoteClient[s.Family]})
		for _, d := range f.marked[s.ServiceKey] {
			lookups = append(lookups, lookup{to: d.Example.Addr.Addr(), mark: s.FWMark})
		}
		for _, d := range s.Servers {
			lookups = append(lookups, lookup{to: d.Addr.Addr(), mark: s.FWMark})
		}
		for _, at := range f.entrances(s) {
			for _, client := range f.clientsOf(site, at) {
				lookups = append(lookups, f.wayBack(at.Addr.Addr(), client))
			}
		}
		for _, p := range f.pathsOf(s) {
			for _, client := range f.clientsOf(site, p.at) {
				if p.server.Forward == ipvs.NAT {
					lookups = append(lookups, p.responseTo(client))
				}
			}
		}
	}
	f.pinned, f.learned, err = socket.neighbours()
	return errors.Join(err, errVIPs, f.readRoutes(socket, lookups))
}

func (f *Facts) readConnections(ctx context.Context) error {
	kernel, err := ipvs.Dial()
	if err != nil {
		return err
	}
	defer kernel.Close()
	var own []netip.Prefix
	for _, a := range f.addresses {
		own = append(own, a.Prefix)
	}
	sample, err := ReadSample(ctx, kernel, own, time.Now())
	if err != nil {
		return err
	}
	f.connections = *sample
	return nil
}

func (f *Facts) readBuckets() error {
	kernel, err := ipvs.Dial()
	if err != nil {
		return err
	}
	defer kernel.Close()
	info, err := kernel.Info()
	f.buckets = info.ConnectionTable
	return err
}
