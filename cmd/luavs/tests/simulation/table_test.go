package simulation

import (
	"errors"
	"net/netip"
	"slices"
	"syscall"
	"time"

	"luavs/ipvs"
)

// This file has the IPVS table of a director: how it fails, who else changes it, and what it must contain.

var (
	// foreignService belongs to another program.
	foreignService = ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("10.99.0.1:80")), Scheduler: "rr"}

	// stranger is a real server that no policy knows.
	stranger = netip.MustParseAddrPort("192.168.99.1:80")
)

// edit changes the table as another program does, which the kernel may refuse.
func (k *kernel) edit(op ipvs.Op, s ipvs.Service, d ipvs.Destination) {
	k.Memory.Apply([]ipvs.Change{{Op: op, Service: s, Destination: d}})
	k.editedAt = time.Now()
}

func (k *kernel) flush() {
	must(k.Flush())
	k.editedAt = time.Now()
}

func (k *kernel) deleteServer(n server) {
	site := k.director.world.site
	k.edit(ipvs.DelDestination, ipvs.Service{ServiceKey: site.key()}, ipvs.Destination{Addr: site.addr(n)})
}

// scramble changes everything of the virtual server but which of its servers are in rotation.
func (k *kernel) scramble() {
	site := k.director.world.site
	service := ipvs.Service{ServiceKey: site.key(), Scheduler: "lc"}
	k.edit(ipvs.SetService, service, ipvs.Destination{})
	k.edit(ipvs.AddDestination, service, ipvs.Destination{Addr: stranger, Weight: 1})
	for n, weight := range k.director.rotation() {
		k.edit(ipvs.SetDestination, service, ipvs.Destination{Addr: site.addr(n), Weight: weight + 1})
	}
}

// nextFault returns the error of the next request, if any. After ErrNoAnswer, the request has had its effect.
func (k *kernel) nextFault() error {
	if time.Now().After(k.failsUntil) {
		return nil
	}
	return pick[error](k.faults, syscall.ENOBUFS, ipvs.ErrNoAnswer, nil)
}

// Table returns a part of the table with its error, as an interrupted dump does.
func (k *kernel) Table(keys ...ipvs.ServiceKey) (ipvs.Table, error) {
	w := k.director.world
	w.mu.Lock()
	defer w.mu.Unlock()
	fault := k.nextFault()
	table, err := k.Memory.Table(keys...)
	for _, entry := range table {
		k.countClients(entry.Destinations)
	}
	if fault != nil {
		return table[:len(table)/2], fault
	}
	return table, err
}

func (k *kernel) countClients(all []ipvs.DestinationEntry) {
	for i := range all {
		c := k.clients[k.director.world.site.serverAt(all[i].Addr)]
		if time.Now().Before(c.connectedUntil) {
			all[i].Active = 1
		}
		if time.Now().Before(c.stickyUntil) {
			all[i].Persistent = 1
		}
	}
}

// InsertionOrder returns the servers in the order that a hashing scheduler uses.
func (k *kernel) InsertionOrder(key ipvs.ServiceKey) (all []ipvs.DestinationEntry, err error) {
	k.director.world.locked(func() {
		all, err = k.Destinations(key)
		k.countClients(all)
		slices.SortStableFunc(all, k.compareAdditions)
	})
	return all, err
}

func (k *kernel) compareAdditions(a, b ipvs.DestinationEntry) int {
	return slices.Index(k.additions, a.Addr) - slices.Index(k.additions, b.Addr)
}

// Apply ignores a daemon that has been killed.
func (k *kernel) Apply(changes []ipvs.Change) []error {
	d, w := k.director, k.director.world
	w.mu.Lock()
	defer w.mu.Unlock()
	if d.isOff {
		return nil
	}
	if isMove(changes) {
		w.outcome.reached.add(rotationRule, "hash order")
		return ipvs.ApplyEach(changes, k.applyOne)
	}
	return ipvs.ApplyEach(changes, func(c ipvs.Change) error {
		before := d.rotation()
		err := k.applyOne(c)
		for _, n := range those(d.serving(), func(n server) bool { return before[n] == 0 }) {
			w.judgeEntry(d, n)
		}
		w.judgeBystanders(d)
		w.noteSuffering()
		return err
	})
}

// isMove reports whether one system call deletes a server and adds it again, which is the only way to reorder it.
func isMove(c []ipvs.Change) bool {
	return len(c) == 2 && c[0].Op == ipvs.DelDestination && c[1].Op == ipvs.AddDestination && c[0].Destination.Addr == c[1].Destination.Addr
}

func (k *kernel) applyOne(c ipvs.Change) error {
	d, w := k.director, k.director.world
	if c.Service.ServiceKey == foreignService.ServiceKey {
		w.violate(harmless, "%v changes the service of another program: %v", d, c)
	}
	k.hasChanged = true
	if d.flaw == rejectsAdding && c.Op == ipvs.AddDestination {
		return syscall.ENOMEM
	}
	fault := k.nextFault()
	if fault == syscall.ENOBUFS {
		return fault
	}
	err := errors.Join(k.Memory.Apply([]ipvs.Change{c})...)
	if err == nil && c.Op == ipvs.AddDestination {
		addr := c.Destination.Addr
		k.additions = append(those(k.additions, func(other netip.AddrPort) bool { return other != addr }), addr)
	}
	return errors.Join(err, fault)
}

// isDisturbed reports whether the table of a director may not be what that wants.
func (d *director) isDisturbed() bool {
	k := d.kernel
	return time.Since(k.failsUntil) < noticeTime || time.Since(k.editedAt) < noticeTime || d.flaw == rejectsAdding
}

// judgeTable applies the rule Obeyed to the policy: the virtual server is in the kernel as it is declared.
func (w *world) judgeTable(d *director) {
	if w.site.example != nil {
		return
	}
	table, err := d.kernel.Memory.Table(w.site.key())
	must(err)
	for _, entry := range table {
		if entry.Service != w.site.spec() {
			w.violate(obeyed, "%v has the virtual server %#v", d, entry.Service)
		}
		if w.excuses(registryAway, w.registry.isAway && d.lastList.index == 0) {
			continue
		}
		for _, to := range entry.Destinations {
			w.judgeDestination(d, to.Destination)
		}
		if w.site.has(hashed) && !slices.IsSortedFunc(entry.Destinations, d.kernel.compareAdditions) {
			w.violate(obeyed, "%v has not restored the hash order: %v", d, d.kernel.additions)
		}
		if weighs := w.site.policy.weighs; weighs != nil && !weighs(d.rotation()) {
			w.violate(obeyed, "%v has the weights %v", d, d.rotation())
		}
	}
}

func (w *world) judgeDestination(d *director, to ipvs.Destination) {
	n := w.site.serverAt(to.Addr)
	switch {
	case n == otherServer:
		if to.Addr == stranger || !w.site.hasSorry() {
			w.violate(obeyed, "%v has %v in its table", d, to.Addr)
		}
	case to != w.site.destination(n, to.Weight):
		w.violate(obeyed, "%v has %v as %v", d, n, to)
	case to.Weight > 0 && w.site.policy.weighs == nil:
		w.judgeWeight(d, n, to.Weight)
	}
}

func (w *world) judgeWeight(d *director, n server, got int) {
	want, isKnown := w.commands.weightOf(d, n)
	if w.excuses(commandOnItsWay, !isKnown) {
		return
	}
	if d.flaw == seesDegraded && n == singledOut {
		want /= 2
	}
	isRamping := got < want && time.Since(d.passages[n].since) < w.site.timesOf(n).slowStart+slack
	// A guard keeps a failed server as it was, which may be in mid-ramp.
	if got != want && !isRamping && w.canServe(n) {
		w.violate(obeyed, "%v has %v at weight %d instead of %d", d, n, got, want)
	}
}
