package vrrp

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"luavs/engine/model/history"
)

// The status of a spec is the worker's last report, completed with what the daemon knows. This file also finds the VIPs
// through which the clients of an address arrive.

// The states. A master is a director that has the addresses.
const (
	Master = "master"
	Backup = "backup"
)

// The events that are not also states.
const (
	Unfit = "unfit"
	Fit   = "fit"
)

// Status is the state of one spec. Fields are added to its JSON form, never renamed.
type Status struct {
	Name   string `json:"name"`
	Policy string `json:"policy"`

	// ID is zero for an announce.
	ID        uint8     `json:"id,omitempty"`
	Addresses []Address `json:"addresses"`
	State     string    `json:"state"`

	// Uncertain is true while the worker is starting or has exited. The kernel may then have the VIPs of a backup.
	Uncertain bool `json:"uncertain,omitempty"`

	// Since and Reason say when and why the state began. Moves counts its changes.
	Since  time.Time `json:"since"`
	Reason string    `json:"reason"`
	Moves  int       `json:"moves"`

	// Fit is true if the director is eligible, and Unfit says why it is not. Before the first results, both are zero.
	Fit   bool   `json:"fit"`
	Unfit string `json:"unfit,omitempty"`
	Yield Yield  `json:"yield,omitzero"`

	// Peer is another director that is known to exist. LostPeer is the last of Missing while no director is heard.
	Peer     netip.Addr `json:"peer,omitzero"`
	LostPeer netip.Addr `json:"lost_peer,omitzero"`

	Simulated bool     `json:"simulated,omitempty"`
	Problems  []string `json:"problems,omitempty"`
	Group     string   `json:"group,omitempty"`

	// Priority includes the weights of the tracked checks.
	Priority uint8     `json:"priority,omitempty"`
	Tracked  []Tracked `json:"tracked,omitempty"`

	// Missing are the directors that are no longer heard, and have not stopped cleanly.
	Missing []netip.Addr `json:"missing,omitempty"`

	// NoMaster is true if this director cannot take the VIPs, and finds no other that holds them.
	NoMaster bool `json:"no_master,omitempty"`

	// LeftToStopped is true while this backup leaves the VIPs to a host on which LuaVS has stopped.
	LeftToStopped bool `json:"-"`

	// Offline is true if this director can neither take the VIPs nor listen for a master, as when its link is down.
	Offline bool `json:"-"`

	// SilentMaster is set with NoMaster if the last master has not resigned. It may be serving where it is not heard.
	SilentMaster netip.Addr `json:"-"`

	// Stopped says when each director that is still expected back has stopped cleanly.
	Stopped map[netip.Addr]time.Time `json:"-"`

	// Heard are the other directors that run now. It is empty if they may run keepalived, whose backups are silent.
	Heard []netip.Addr `json:"-"`

	// BasePriority is Priority without the weights. FitPriority is what Priority is while the director is eligible.
	BasePriority uint8 `json:"-"`
	FitPriority  uint8 `json:"-"`

	// MasterNotRepeated is true while the event master is delayed or refused, because it was repeated too often.
	MasterNotRepeated bool `json:"-"`

	// Stopping is true while the daemon shuts down.
	Stopping bool `json:"-"`

	// Master is the director that a backup has accepted as master, or zero if it knows of none.
	Master netip.Addr `json:"master,omitzero"`

	// MasterIsUnfit is true if that master advertises that it is ineligible.
	MasterIsUnfit bool `json:"-"`
}

// String returns a text such as "vrrp web".
func (s Status) String() string { return title(s.ID, s.Name) }

// Status returns the state of all specs, sorted by name.
func (s *Set) Status() (all []Status) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(s.declared)) {
		all = append(all, s.status(s.declared[name]))
	}
	return all
}

// StatusOf returns the state of the spec with a name, or that of an uncertain backup.
func (s *Set) StatusOf(name string) Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	if d := s.declared[name]; d != nil {
		return s.status(d)
	}
	return uncertain(name)
}

// status completes the worker's last report with what the daemon knows. The caller holds the lock.
func (s *Set) status(d *declared) Status {
	spec := d.Spec
	st, isReported := s.reported[spec.Name]
	if !isReported {
		st = uncertain(spec.Name)
	}
	st.Policy = spec.Policy
	st.ID = spec.ID
	st.Group = spec.Group
	st.Addresses = append([]Address{}, spec.Addresses...) // A nil slice would be null in JSON.
	st.Tracked = d.tracked
	for listener, repeat := range d.listeners() {
		if d.lastState.Kind == history.Master && repeat.isWithheld() && listener.hasHandler(Master) {
			st.MasterNotRepeated = true
		}
	}
	st.Simulated = s.isSimulated()
	st.Since = cmp.Or(st.Since, d.since)
	st.Reason = cmp.Or(st.Reason, "starting")

	st.Yield = s.yields[spec.Name]
	st.Unfit = cmp.Or(s.workerFailure, st.Yield.text(), st.Unfit)
	st.Fit = st.Fit && st.Unfit == ""

	st.Heard = s.peers.alive[spec.Name]
	hearsBackups := spec.hasOnlyLuaVS() && !st.Uncertain && !st.Stopping
	hasListened := time.Since(d.since) >= peerPatience
	if hearsBackups && hasListened {
		st.Missing = s.peers.missing(spec)
		st.LostPeer = s.peers.lost(spec)
		st.Stopped = s.peers.expectedBack(spec)
	}
	return st
}

// uncertain returns the status of a spec on which no worker has reported.
func uncertain(name string) Status { return Status{Name: name, State: Backup, Uncertain: true} }

// Find returns the status with a name, or that of an uncertain backup and false. The name of an announce may lack its
// prefix length.
func Find(all []Status, name string) (Status, bool) {
	for _, s := range all {
		if s.Name == name || strings.HasPrefix(s.Name, name+"/") {
			return s, true
		}
	}
	return uncertain(name), false
}

// Has reports whether an address is one of the VIPs.
func (s Status) Has(addr netip.Addr) bool {
	return slices.ContainsFunc(s.Addresses, func(a Address) bool { return a.Prefix.Addr() == addr })
}

// BackupOf returns the VIP through which the clients of an address reach another director. It returns false if they may
// reach this one.
func BackupOf(all []Status, addr netip.Addr) (Status, bool) {
	vips := InFrontOf(all, addr)
	isMaster := slices.ContainsFunc(vips, func(s Status) bool { return s.State == Master })
	if len(vips) == 0 || isMaster {
		return Status{}, false
	}
	return vips[0], true
}

// InFrontOf returns the VIPs through which the clients of an address may arrive. An address that no VIP has, such
// as the zero address of an fwmark service, may be behind any vrrp.
func InFrontOf(all []Status, addr netip.Addr) []Status {
	var withAddress, withVRRP []Status
	for _, s := range all {
		if s.Has(addr) {
			withAddress = append(withAddress, s)
		}
	}
	if len(withAddress) > 0 {
		return withAddress
	}
	for _, s := range all {
		if s.ID != 0 {
			withVRRP = append(withVRRP, s)
		}
	}
	return withVRRP
}

// ByAddress returns the VIPs that have each address, in their order. It spares a search for each of many addresses.
func ByAddress(all []Status) map[netip.Addr][]Status {
	index := map[netip.Addr][]Status{}
	for i, s := range all {
		for _, a := range s.Addresses {
			addr := a.Prefix.Addr()
			if others := index[addr]; others != nil {
				index[addr] = append(others, s)
			} else {
				// Nearly every address has one VIP, which then need not be copied.
				index[addr] = slices.Clip(all[i : i+1])
			}
		}
	}
	return index
}
