package override

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

// Service holds the commands for the servers of one virtual server. It is not safe for concurrent use.
type Service struct {
	store *Store
	// service is the formatted key of the virtual server.
	service string

	// records are sorted by key, and lastStamp is the highest stamp that any of them has had.
	records   []*Record
	lastStamp int64

	// isShared is [model.SavedOverrides.Shared].
	isShared bool
	// merged holds the revisions that the shared commands had before the last update.
	merged cluster.Revisions

	// rolls is nil until the first roll, which most virtual servers never have.
	rolls *localRolls
	// runs has the run that is responsible for each admin state; see runs.go. It is nil until there is one.
	runs map[Key]*model.Run

	// holds says for how long those runs have kept their servers out.
	holds map[Key]*hold

	// abandonedSince says since when the director of each roll has been gone; see [SharedRuns.OverdueRolls].
	abandonedSince map[Key]time.Time
}

// An Author says who issues or ends a command, and why.
type Author struct {
	Owner   model.Owner
	By, Why string
}

// Sign returns a record with the author.
func (a Author) Sign(r Record) Record {
	r.Owner, r.By, r.Why = a.Owner, a.By, a.Why
	return r
}

// Put records a command that was issued on this director, and publishes it to the others.
func (sc *Service) Put(r Record) {
	now, k := time.Now(), KeyOf(&r)
	r.Since = cmp.Or(r.Since, now)
	r.Stamp = max(now.UnixMicro(), sc.lastStamp+1)
	r.Absence = sc.absenceFor(&r)
	r.Unshared = sc.shared() == nil

	priority := sc.priorityOf(k, r.Owner, r.Weight)
	sc.set(k, &r)
	sc.publish(k, priority, messageOf(&r))
}

// Amend replaces a command on behalf of LuaVS itself. A change on another director takes precedence, because this one
// may not have received it yet after a restart.
func (sc *Service) Amend(r Record) {
	r.Stamp = sc.lastStamp + 1
	sc.set(KeyOf(&r), &r)
	sc.publish(KeyOf(&r), automatic, messageOf(&r))
}

// End ends a command for an operator or a policy on this director, even one that applies only on other directors.
func (sc *Service) End(k Key, by Author) {
	r := sc.find(k)
	if r == nil {
		return
	}
	priority := sc.priorityOf(k, by.Owner, r.Declared)
	sc.set(k, nil)
	sc.publish(k, priority, endBy(by))
}

// priorityOf returns how to publish a change, given the weight that results from it. A policy may compute weights all
// the time, so those can wait unless they move the server into or out of rotation.
func (sc *Service) priorityOf(k Key, owner model.Owner, weight int) priority {
	before := sc.Get(k)
	hadWeight := before == nil || before.Weight > 0
	isComputed := k.Setting == Weight && owner == model.OwnerPolicy
	if isComputed && hadWeight && weight > 0 {
		return batched
	}
	return explicit
}

// publish tells the other directors of a change.
func (sc *Service) publish(k Key, p priority, m message) {
	shared := sc.shared()
	if shared == nil {
		sc.isShared = false
		return
	}
	shared.write(k, p, m)
}

// Get returns the command that applies for a key, or nil.
func (sc *Service) Get(k Key) *Record {
	if r := sc.find(k); isActive(r) {
		return r
	}
	return nil
}

// AdminStates returns the admin states of a server: those that commands set for it or for [AllServers], and those of
// current that no command has set. They keep the progress of the drain in current.
func (sc *Service) AdminStates(server netip.AddrPort, current model.AdminStateSet) model.AdminStateSet {
	records := activeRecords(slices.Concat(sc.recordsOf(server), sc.recordsOf(AllServers)), AdminStates)
	derived := current.Without(func(o model.Owner) bool { return !o.IsDerived() })
	return withAdminStatesOf(records, derived).Drained(current.InEffect().Out)
}

// Closures returns the admin states of the commands that close the virtual server. The receiver may be nil.
func (sc *Service) Closures() model.AdminStateSet {
	if sc == nil {
		return nil
	}
	return sc.ownAdminStates(AllServers)
}

// ContinuingClosure returns a closure as it replaces that of m.Owner, whose deadline stays unless m has one.
func (sc *Service) ContinuingClosure(m model.AdminState) model.AdminState {
	m.Until = cmp.Or(m.Until, sc.Closures().Of(m.Owner).Until)
	return m
}

// ownAdminStates returns only the admin states of the commands that name an address.
func (sc *Service) ownAdminStates(server netip.AddrPort) model.AdminStateSet {
	return withAdminStatesOf(sc.adminStateRecords(server), nil)
}

func withAdminStatesOf(records []*Record, all model.AdminStateSet) model.AdminStateSet {
	for _, r := range records {
		all = all.With(adminStateOf(r))
	}
	return all
}

// Weight returns the command that replaces the declared weight of a server, or nil.
func (sc *Service) Weight(server netip.AddrPort, declared int) *Record {
	r := sc.Get(Key{Server: server, Setting: Weight})
	if r == nil || r.Declared != declared {
		return nil
	}
	return r
}

// Force returns the command that makes a server count as up, or nil. It leaves out one that has expired while the daemon
// was stopped, so that a failed server is not up until the first update.
func (sc *Service) Force(server netip.AddrPort) *Record {
	r := sc.Get(Key{Server: server, Setting: Force})
	if r == nil || hasExpired(r, time.Now()) {
		return nil
	}
	return r
}

// Weights returns all commands that set a weight. The receiver may be nil.
func (sc *Service) Weights() (all []*Record) {
	if sc == nil {
		return nil
	}
	for _, r := range sc.records {
		if isActive(r) && r.Do == DoWeight {
			all = append(all, r)
		}
	}
	return all
}

// Added returns the addresses of the added servers, oldest first.
func (sc *Service) Added() (all []netip.AddrPort) {
	for _, r := range activeRecords(sc.records, Membership) {
		all = append(all, r.Server)
	}
	return all
}

// NextUpdate returns when the passing of time requires [Service.Update], or the zero time.
func (sc *Service) NextUpdate() (next time.Time) {
	for _, r := range sc.records {
		if !isActive(r) {
			continue
		}
		if r.For != 0 {
			next = schedule.Earliest(next, r.Expires())
		}
		if isAbsent(r) {
			next = schedule.Earliest(next, r.Absence.Since.Add(maxAbsence))
		}
	}
	return next
}

// adminStateRecords returns the drains and maintenance of a server, oldest first.
func (sc *Service) adminStateRecords(server netip.AddrPort) []*Record {
	return activeRecords(sc.recordsOf(server), AdminStates)
}

// recordsOf returns the records of a server. The slice is valid only until the next change.
func (sc *Service) recordsOf(server netip.AddrPort) []*Record {
	first, _ := sc.search(Key{Server: server})
	end := first
	for end < len(sc.records) && sc.records[end].Server == server {
		end++
	}
	return sc.records[first:end]
}

// activeRecords returns the records for a setting that apply to this director, oldest first.
func activeRecords(all []*Record, setting Setting) (found []*Record) {
	for _, r := range all {
		if isActive(r) && settings[r.Do] == setting {
			found = append(found, r)
		}
	}
	slices.SortFunc(found, oldestFirst)
	return found
}

func (sc *Service) search(k Key) (position int, found bool) {
	return slices.BinarySearchFunc(sc.records, k, func(r *Record, k Key) int {
		if r.Server != k.Server {
			return r.Server.Compare(k.Server)
		}
		return KeyOf(r).compare(k)
	})
}

// find is like Get, but also returns an idle record.
func (sc *Service) find(k Key) *Record {
	if i, found := sc.search(k); found {
		return sc.records[i]
	}
	return nil
}

// set replaces the record of a key. Nil deletes it.
func (sc *Service) set(k Key, r *Record) {
	if r != nil {
		sc.lastStamp = max(sc.lastStamp, r.Stamp)
	}
	i, found := sc.search(k)
	switch {
	case found && r == nil:
		sc.records = slices.Delete(sc.records, i, i+1)
	case found:
		sc.records[i] = r
	case r != nil:
		sc.records = slices.Insert(sc.records, i, r)
	}
}
