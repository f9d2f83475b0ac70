package simulate

import (
	"slices"
	"strings"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/ipvs"
)

// A holding says whether a director in a pair gets the clients of one vrrp or announce.
type holding struct {
	vip vrrp.Status

	// since is zero while it does not.
	since time.Time
}

func (h holding) isHeld() bool    { return !h.since.IsZero() }
func (h holding) isElected() bool { return h.vip.ID != 0 }

// noteVIPs reports that the holder of a VIP may have changed. It does not block.
func (s *site) noteVIPs() {
	if s.pair == nil {
		return
	}
	select {
	case s.pair.vipsChanged <- struct{}{}:
	default:
	}
}

// followVIPs moves the clients of a pair with its VIPs until the story ends, and notes each move in the timeline.
func (s *site) followVIPs() {
	described := map[string]string{}
	for {
		select {
		case <-s.pair.vipsChanged:
		case <-s.lifetime.Done():
			return
		}
		for _, d := range s.directors {
			d.updateHoldings()
		}
		s.describeHolders(described)
		s.clients.follow(s)
	}
}

func (d *director) updateHoldings() {
	p := d.process.Load()
	if p == nil {
		return
	}
	before := d.currentHoldings()
	var next []holding
	for _, vip := range p.VIPs.Status() {
		next = append(next, holding{vip: vip})
	}
	if isStarting := len(p.Policies.Active()) == 0; isStarting && len(next) == 0 {
		// The kernel keeps the addresses of the last daemon.
		next = slices.Clone(before)
	}

	hasTakenOver := false
	for i := range next {
		h := &next[i]
		was := slices.IndexFunc(before, func(old holding) bool { return old.vip.Name == h.vip.Name && old.isHeld() })
		switch {
		case !d.attracts(h.vip):
			h.since = time.Time{}
		case was >= 0:
			h.since = before[was].since
		default:
			h.since, hasTakenOver = time.Now(), true
		}
	}
	d.holdings.Store(&next)
	if hasTakenOver {
		d.kernel.noteTakeover()
	}
}

// attracts reports whether clients come to the director. Without addresses, a handler is assumed to bring them to the master.
func (d *director) attracts(vip vrrp.Status) bool {
	if !d.isReachable() {
		return false
	}
	if len(vip.Addresses) == 0 {
		return vip.State == vrrp.Master
	}
	_, hasAddress := d.port.Addresses()[vip.Addresses[0].Prefix]
	return hasAddress
}

func (d *director) isReachable() bool { return !d.lacksPower.Load() && !d.lacksLink.Load() }

func (d *director) currentHoldings() []holding {
	if all := d.holdings.Load(); all != nil {
		return *all
	}
	return nil
}

// describeHolders adds a line for each VIP whose holders are not as described last.
func (s *site) describeHolders(described map[string]string) {
	var titles []string
	holders := map[string][]string{}
	for _, d := range s.directors {
		for _, h := range d.currentHoldings() {
			title := h.vip.String()
			titles = appendNew(titles, title)
			if h.isHeld() {
				holders[title] = append(holders[title], d.name)
			}
		}
	}
	for _, title := range titles {
		who := strings.Join(holders[title], " and ")
		if who == described[title] {
			continue
		}
		described[title] = who
		if who == "" {
			who = "no director"
		}
		s.add("clients: %s is held by %s", title, who)
	}
}

// holdingFor returns the vrrp or announce that brings the clients of a virtual server: the one with its address, or else
// the first vrrp. The zero key stands for the policy as a whole.
func (d *director) holdingFor(key ipvs.ServiceKey) (h holding, exists bool) {
	all := d.currentHoldings()
	i := slices.IndexFunc(all, func(h holding) bool { return h.vip.Has(key.Addr.Addr()) })
	if i < 0 {
		i = slices.IndexFunc(all, holding.isElected)
	}
	if i < 0 {
		return holding{}, false
	}
	return all[i], true
}

// getsClients reports whether the clients of a virtual server come to the director. Without a vrrp, they come to both. A
// lone director has them even while it waits for its election, because there is no other table to judge.
func (d *director) getsClients(key ipvs.ServiceKey) bool {
	if d.pair == nil {
		return true
	}
	h, hasVIP := d.holdingFor(key)
	getsClients := h.isHeld() || !hasVIP
	return d.isReachable() && d.holdings.Load() != nil && getsClients
}

// serving returns the directors that get the clients of a virtual server.
func (s *site) serving(key ipvs.ServiceKey) []*director {
	return slices.DeleteFunc(slices.Clone(s.directors), func(d *director) bool { return !d.getsClients(key) })
}

// masters returns the directors that hold the first vrrp.
func (s *site) masters() []*director {
	return slices.DeleteFunc(slices.Clone(s.directors), func(d *director) bool {
		h, _ := d.holdingFor(ipvs.ServiceKey{})
		return !h.isHeld()
	})
}

// inCharge returns the director on which an operator would work: the master, or else one whose daemon runs.
func (s *site) inCharge() *director {
	for _, d := range slices.Concat(s.masters(), s.directors) {
		if d.running() != nil {
			return d
		}
	}
	return s.directors[0]
}
