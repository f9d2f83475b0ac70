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

// ServiceCommands holds the commands for the servers of one virtual server. It is not safe for concurrent use.
type ServiceCommands struct {
	store *Store
	// service is the formatted key of the virtual server.
	service string

	// records are sorted by key, and lastStamp is the highest stamp that any of them has had.
	records   []*Record
	lastStamp int64

	// isShared is [model.KeptCommands.Shared].
	isShared bool
	// merged holds the revisions that the shared commands had before the last update.
	merged cluster.Revisions

	// rolls is nil until the first roll, which most virtual servers never have.
	rolls *localRolls
	// runs has the run that is responsible for each mark; see runs.go. It is nil until there is one.
	runs map[Key]*model.Run

	// holds says for how long those runs have kept their servers out.
	holds map[Key]*hold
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
func (sc *ServiceCommands) Put(r Record) {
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
func (sc *ServiceCommands) Amend(r Record) {
	r.Stamp = sc.lastStamp + 1
	sc.set(KeyOf(&r), &r)
	sc.publish(KeyOf(&r), automatic, messageOf(&r))
}

// End ends a command for an operator or a policy on this director, even one that applies only on other directors.
func (sc *ServiceCommands) End(k Key, by Author) {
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
func (sc *ServiceCommands) priorityOf(k Key, owner model.Owner, weight int) priority {
	before := sc.Get(k)
	hadWeight := before == nil || before.Weight > 0
	isComputed := k.Setting == Weight && owner == model.OwnerPolicy
	if isComputed && hadWeight && weight > 0 {
		return batched
	}
	return explicit
}

// publish tells the other directors of a change.
func (sc *ServiceCommands) publish(k Key, p priority, m message) {
	shared := sc.shared()
	if shared == nil {
		sc.isShared = false
		return
	}
	shared.write(k, p, m)
}

// Get returns the command that applies for a key, or nil.
func (sc *ServiceCommands) Get(k Key) *Record {
	if r := sc.find(k); isActive(r) {
		return r
	}
	return nil
}

// Marks returns the marks of a server: those that commands set for it or for [AllServers], and those of current that no
// command has set. They keep the progress of the drain in current.
func (sc *ServiceCommands) Marks(server netip.AddrPort, current model.MarkSet) model.MarkSet {
	records := activeRecords(slices.Concat(sc.recordsOf(server), sc.recordsOf(AllServers)), Marks)
	derived := current.Without(func(o model.Owner) bool { return !o.IsDerived() })
	return withMarksOf(records, derived).Drained(current.InEffect().Out)
}

// Closures returns the marks of the commands that close the virtual server. The receiver may be nil.
func (sc *ServiceCommands) Closures() model.MarkSet {
	if sc == nil {
		return nil
	}
	return sc.ownMarks(AllServers)
}

// ownMarks returns only the marks of the commands that name an address.
func (sc *ServiceCommands) ownMarks(server netip.AddrPort) model.MarkSet {
	return withMarksOf(sc.markRecords(server), nil)
}

func withMarksOf(records []*Record, all model.MarkSet) model.MarkSet {
	for _, r := range records {
		all = all.With(markOf(r))
	}
	return all
}

// Weight returns the command that replaces the declared weight of a server, or nil.
func (sc *ServiceCommands) Weight(server netip.AddrPort, declared int) *Record {
	r := sc.Get(Key{Server: server, Setting: Weight})
	if r == nil || r.Declared != declared {
		return nil
	}
	return r
}

// Force returns the command that makes a server count as up, or nil. It leaves out one that has expired while the daemon
// was stopped, so that a failed server is not up until the first update.
func (sc *ServiceCommands) Force(server netip.AddrPort) *Record {
	r := sc.Get(Key{Server: server, Setting: Force})
	if r == nil || hasExpired(r, time.Now()) {
		return nil
	}
	return r
}

// Weights returns all commands that set a weight. The receiver may be nil.
func (sc *ServiceCommands) Weights() (all []*Record) {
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
func (sc *ServiceCommands) Added() (all []netip.AddrPort) {
	for _, r := range activeRecords(sc.records, Membership) {
		all = append(all, r.Server)
	}
	return all
}

// NextUpdate returns when the passing of time requires [ServiceCommands.Update], or the zero time.
func (sc *ServiceCommands) NextUpdate() (next time.Time) {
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

// markRecords returns the drains and maintenance of a server, oldest first.
func (sc *ServiceCommands) markRecords(server netip.AddrPort) []*Record {
	return activeRecords(sc.recordsOf(server), Marks)
}

// recordsOf returns the records of a server. The slice is valid only until the next change.
func (sc *ServiceCommands) recordsOf(server netip.AddrPort) []*Record {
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

func (sc *ServiceCommands) search(k Key) (position int, found bool) {
	return slices.BinarySearchFunc(sc.records, k, func(r *Record, k Key) int {
		if r.Server != k.Server {
			return r.Server.Compare(k.Server)
		}
		return KeyOf(r).compare(k)
	})
}

// find is like Get, but also returns an idle record.
func (sc *ServiceCommands) find(k Key) *Record {
	if i, found := sc.search(k); found {
		return sc.records[i]
	}
	return nil
}

// set replaces the record of a key. Nil deletes it.
func (sc *ServiceCommands) set(k Key, r *Record) {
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
