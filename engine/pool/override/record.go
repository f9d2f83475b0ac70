package override

import (
	"cmp"
	"errors"
	"net/netip"
	"time"

	"luavs/engine/model"
)

// A Record is a command as this director holds it. Once it is stored, it is replaced and never changed.
type Record = model.OverrideRecord

// AllServers is the address of a maintenance that closes a whole virtual server. No server has it.
var AllServers = netip.AddrPortFrom(netip.IPv4Unspecified(), 0)

// ErrUnknownServer is wrapped by the error for a command whose name matches no server.
var ErrUnknownServer = errors.New("unknown server")

// The verbs of commands.
const (
	DoDrain                          = model.OverrideVerb(model.AdminDrain)
	DoMaintenance                    = model.OverrideVerb(model.AdminMaintenance)
	DoWeight      model.OverrideVerb = "weight"
	DoAdd         model.OverrideVerb = "add"
	DoForce       model.OverrideVerb = "force"
)

// A Setting is what a command sets.
type Setting string

// The values are parts of shared keys. Membership sorts first, because the other settings need a server.
const (
	Membership  Setting = "add"
	Force       Setting = "force"
	AdminStates Setting = "mark"
	Weight      Setting = "weight"
)

var settings = map[model.OverrideVerb]Setting{
	DoDrain: AdminStates, DoMaintenance: AdminStates, DoWeight: Weight, DoAdd: Membership, DoForce: Force,
}

// A Key identifies what a command sets. A later command with the same key replaces it.
type Key struct {
	Server  netip.AddrPort
	Setting Setting

	// Owner is set only for AdminStates, so that owners never replace each other's drain or maintenance.
	Owner model.Owner
}

// KeyOf returns the key of a record.
func KeyOf(r *Record) Key {
	k := Key{Server: r.Server, Setting: settings[r.Do]}
	if k.Setting == AdminStates {
		k.Owner = r.Owner
	}
	return k
}

func (k Key) compare(other Key) int {
	return cmp.Or(k.Server.Compare(other.Server), cmp.Compare(k.Setting, other.Setting), cmp.Compare(k.Owner, other.Owner))
}

// oldestFirst orders records in the same way on every director.
func oldestFirst(a, b *Record) int {
	return cmp.Or(cmp.Compare(a.Stamp, b.Stamp), KeyOf(a).compare(KeyOf(b)))
}

// isActive reports whether there is a record, and it applies to this director.
func isActive(r *Record) bool { return r != nil && !r.Idle }

// isSameCommand reports whether two records hold the same command. Their times differ from director to director.
func isSameCommand(a, b *Record) bool {
	if a == nil || b == nil {
		return a == b
	}
	other := b.Override
	other.Deadline, other.For = a.Deadline, a.For
	return a.Override == other
}

// isEquivalent reports whether two records agree in the fields that the stored records of every version have.
func isEquivalent(a, b *Record) bool {
	switch {
	case a == nil || b == nil:
		return a == b
	case a.Do != b.Do:
		return false
	case a.Do == DoWeight, a.Do == DoAdd:
		return MemberOf(a) == MemberOf(b) && a.Declared == b.Declared
	}
	hasSameTimes := isNearlyEqual(a.Until(), b.Until()) && isNearlyEqual(a.Expires(), b.Expires())
	return hasSameTimes && a.By == b.By && a.Why == b.Why
}

// isNearlyEqual reports whether two times differ only by the time that a command takes to reach another director.
func isNearlyEqual(a, b time.Time) bool { return a.Sub(b).Abs() < time.Second }

// span returns the time from start to end. It is zero only if end is, which means never.
func span(start, end time.Time) time.Duration {
	if end.IsZero() {
		return 0
	}
	return cmp.Or(end.Sub(start), -time.Nanosecond)
}

// OfAdminState returns the record of a drain or maintenance.
func OfAdminState(server netip.AddrPort, m model.AdminState) Record {
	return Record{Server: server, Since: m.Since, Override: model.Override{
		Do: model.OverrideVerb(m.Kind), Owner: m.Owner, By: m.By, Why: m.Why, Grace: m.Grace, Sessions: m.Sessions,
		Deadline: span(m.Since, m.Until), For: span(m.Since, m.Expires), RollStopped: m.RollStopped, Job: m.Job,
	}}
}

func adminStateOf(r *Record) model.AdminState {
	return model.AdminState{
		Kind: model.AdminKind(r.Do), Owner: r.Owner, By: r.By, Why: r.Why, Grace: r.Grace, Sessions: r.Sessions,
		Since: r.Since, Until: r.Until(), Expires: r.Expires(), RollStopped: r.RollStopped, Job: r.Job,
	}
}

// OfMember returns the record that adds a server.
func OfMember(m model.DynamicServer) Record {
	return Record{Server: m.Addr, Override: model.Override{
		Do: DoAdd, Name: m.Name, Weight: m.Weight, AtOnce: m.AtOnce, Tags: m.Tags,
		State: m.AdminState, Failing: m.Failing, Doubt: m.Doubt, LastResort: m.LastResort,
	}}
}

// MemberOf returns the server that a record adds.
func MemberOf(r *Record) model.DynamicServer {
	return model.DynamicServer{
		Addr: r.Server, Name: r.Name, Weight: r.Weight, AtOnce: r.AtOnce, Tags: r.Tags,
		AdminState: r.State, Failing: r.Failing, Doubt: r.Doubt, LastResort: r.LastResort,
	}
}
