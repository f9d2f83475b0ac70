package vrrp

import (
	"net/netip"
	"time"
)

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
