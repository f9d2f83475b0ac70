package doctor

import (
	"cmp"
	"errors"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"luavs/ipvs"
)

// Read returns the facts that are cheap to read. It starts no program and sends no packet.
func Read(site Site) *Facts {
	f := &Facts{sysctls: map[sysctl]int{}, addresses: map[netip.Addr]address{}, routes: map[lookup]route{}}
	f.readSysctls(ipv4Forward, ipv6Forward, vsBackupOnly, vsDropPacket, vsSloppyTCP, vsSloppySCTP, conntrackCount, conntrackMax)
	f.ftpHelper = isLoaded("ip_vs_ftp")
	f.missed("interfaces and routes", f.readNetwork(site))
	if f.sysctls[vsBackupOnly] != 0 {
		f.missed("the sync daemons", f.readSyncDaemons())
	}
	used := map[link]bool{}
	for _, r := range f.routes {
		if r.kind == unicast && !used[r.link] {
			used[r.link] = true
			f.readSysctls(r.link.ipv4("forwarding"), r.link.ipv6("force_forwarding"))
		}
	}
	return f
}

func (f *Facts) readNetwork(site Site) error {
	socket, err := dialRouting()
	if err != nil {
		return err
	}
	defer socket.Close()
	links, errLinks := socket.links()
	addresses, errAddresses := socket.addresses(links)
	if err := errors.Join(errLinks, errAddresses); err != nil {
		return err
	}
	f.links = links
	for _, a := range addresses {
		f.assign(a)
	}
	slices.SortStableFunc(f.subnets, func(a, b address) int { return cmp.Compare(b.Bits(), a.Bits()) })
	var lookups []lookup
	for _, s := range site.Services {
		for _, vip := range site.vipsOf(s) {
			if vip.IsValid() && !f.holds(vip) {
				lookups = append(lookups, lookup{to: vip}, lookup{to: vip, mark: s.FWMark})
			}
		}
		for _, d := range s.Servers {
			lookups = append(lookups, lookup{to: d.Addr.Addr()})
		}
	}
	err = f.readRoutes(socket, lookups)
	f.readArrivals(socket, site)
	f.missed("the local routes", f.readLocalRoutes(socket, site))
	return err
}

// readLocalRoutes makes the kernel walk all routing tables, and so does nothing unless a VIP looks forgotten.
func (f *Facts) readLocalRoutes(socket routingSocket, site Site) (err error) {
	looksForgotten := func(s Service) bool {
		vip := s.Addr.Addr()
		_, isOnLink := f.linkTowards(vip)
		_, hasWorked := site.Past[needOfVIP(vip)]
		return isOnLink && !hasWorked && f.presenceOfVIP(site, s, vip) == missing
	}
	if slices.ContainsFunc(site.Services, looksForgotten) {
		f.localRoutes, err = socket.routesOfTypes(map[uint8]routeKind{unix.RTN_LOCAL: local})
	}
	return err
}

// readArrivals asks the kernel what becomes of clients' packets for the absent VIPs that LuaVS does not manage.
func (f *Facts) readArrivals(socket routingSocket, site Site) {
	for _, s := range site.Services {
		for _, vip := range site.vipsOf(s) {
			q := f.arrivalAt(s, vip)
			_, isKnown := f.routes[q]
			_, isFloating := site.Floating[vip]
			if isKnown || isFloating || f.routeTo(vip).kind != unicast {
				continue
			}
			// The kernel answers with an error for a packet that it would drop, and the zero route is not local.
			f.routes[q], _ = socket.route(q, f.links)
		}
	}
}

// assign records an address. Of one that is on several links, it keeps a usable copy.
func (f *Facts) assign(a address) {
	old := f.addresses[a.Addr()]
	isOnBetterLink := old.link.onlyHolds() && a.link.works()
	if !old.link.works() || old.dadFailed || isOnBetterLink {
		f.addresses[a.Addr()] = a
	}
	if !a.IsSingleIP() && !a.link.onlyHolds() {
		f.subnets = append(f.subnets, a)
	}
}

func (f *Facts) readRoutes(socket routingSocket, lookups []lookup) (err error) {
	rejected := false
	for _, q := range lookups {
		if _, done := f.routes[q]; done {
			continue
		}
		r, err := socket.route(q, f.links)
		f.missed("some routes", err)
		f.routes[q] = r
		rejected = rejected || r.rejects()
	}
	if rejected {
		f.rejects, err = socket.routesOfTypes(rejectTypes)
	}
	return err
}

func (f *Facts) readSyncDaemons() error {
	kernel, err := ipvs.Dial()
	if err != nil {
		return err
	}
	defer kernel.Close()
	f.syncDaemons, err = kernel.Daemons()
	return err
}
