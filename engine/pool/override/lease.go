package override

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
)

// A roll has a lease on the virtual server that it rolls, and no other roll may drain there. In the other virtual
// servers of its machines it locks only the servers that it drains, so rolls of different machines can run together.

// A LeaseVerb says what a roll does with its lease. It is also the verb of the order that "luavs roll" sends.
type LeaseVerb string

const (
	// DoAcquire takes or renews a lease.
	DoAcquire LeaseVerb = "claim"
	// DoRelease ends a lease as soon as the roll has no drain in the virtual server. For a roll without a lease it
	// changes nothing, and its refusal tells that roll that another one has the lease.
	DoRelease LeaseVerb = "unclaim"
)

// LeaseTime is how long a lease lasts unless it is renewed, so that nobody has to clean up after a killed roll.
const LeaseTime = 30 * time.Second

// leaseRecordTime is how long the shared record is kept, which must cover the drain and update of a server.
const leaseRecordTime = 7 * 24 * time.Hour

// A lease without an owner has ended. Its JSON form is sent to other directors.
type lease struct {
	Owner model.Owner `json:"owner,omitempty"`
	// EndsWithDrain is true if the lease needs no renewal, and lasts as long as its owner has a drain.
	EndsWithDrain bool `json:"ends_with_drain,omitempty"`
	since         time.Time
}

// localRolls is the state of rolls in memory. It is not saved: "luavs roll" renews its lease, and a job ends with the
// daemon.
type localRolls struct {
	// lease counts only while this director shares nothing.
	lease lease
	runs  []Run
	// interruptions has the last interruption of each drain.
	interruptions map[Key]interruption
}

func (sc *Service) local() *localRolls {
	if sc.rolls == nil {
		sc.rolls = &localRolls{interruptions: map[Key]interruption{}}
	}
	return sc.rolls
}

// Lease changes the lease of a roll, unless another roll has one. The group is nil if this director shares nothing.
func (sc *Service) Lease(do LeaseVerb, owner model.Owner, group *cluster.Status) error {
	if sc.lastLease().Owner != owner {
		err := sc.checkLease(Key{Owner: owner}, group)
		if err != nil || do == DoRelease {
			return err
		}
	}
	switch {
	case do == DoAcquire:
		sc.setLease(lease{Owner: owner, since: time.Now()})
	case len(sc.drainsOf(owner)) > 0:
		sc.setLease(lease{Owner: owner, EndsWithDrain: true})
	default:
		sc.setLease(lease{})
	}
	return nil
}

// checkLease returns an error if another roll has drained the same server, or has the lease. Two directors may each
// have admitted a roll before they heard of the other. If those repeat their drains, all admit the older one.
func (sc *Service) checkLease(drain Key, group *cluster.Status) error {
	holder := sc.leaseHolder(group)
	contested := sc.adminStateRecords(drain.Server)
	if holder != "" {
		contested = activeRecords(sc.records, AdminStates)
	}
	for _, r := range contested {
		if KeyOf(r) == drain {
			return nil
		}
		if r.Owner == drain.Owner || !IsOfRoll(adminStateOf(r)) {
			continue
		}
		if err := BlocksRolls(adminStateOf(r), r.Server.String(), r.Server.Addr(), group); err != nil {
			return err
		}
	}
	if holder == "" || holder == drain.Owner {
		return nil
	}
	return fmt.Errorf("%w is running in %s; wait until it has finished, or for %v if it was killed",
		ErrAnotherRoll, sc.service, LeaseTime)
}

// leaseHolder returns the roll that has the lease and may still be running, or "".
func (sc *Service) leaseHolder(group *cluster.Status) model.Owner {
	l := sc.lastLease()
	isRenewed := !l.EndsWithDrain && time.Since(l.since) < LeaseTime
	isOver := !isRenewed && len(sc.drainsOf(l.Owner)) == 0
	isAbandoned := IsRollJob(l.Owner) && !isJobOfLiveDirector(l.Owner, group)
	if isOver || isAbandoned {
		return ""
	}
	return l.Owner
}

func (sc *Service) drainsOf(roll model.Owner) []*Record {
	return slices.DeleteFunc(activeRecords(sc.records, AdminStates), func(r *Record) bool { return r.Owner != roll })
}

// leaseKey returns a key without an address, so no version takes the shared record for the command of a server.
func (t *topic) leaseKey() cluster.Key { return cluster.Key{Topic: t.name, Name: "roll"} }

func (sc *Service) setLease(l lease) {
	sc.local().lease = l
	if shared := sc.shared(); shared != nil {
		// A lease is plain data, which always encodes.
		text, _ := json.Marshal(l)
		shared.records.Put(shared.leaseKey(), text, leaseRecordTime)
	}
}

// lastLease returns the zero lease if there has been none, or its shared record is invalid.
func (sc *Service) lastLease() lease {
	shared := sc.shared()
	if shared == nil {
		return sc.local().lease
	}
	record, _ := shared.records.Get(shared.leaseKey())
	l := lease{since: record.At}
	if err := json.Unmarshal(record.Value, &l); err != nil {
		return lease{}
	}
	return l
}

// ErrJobRunning refuses a roll job because of another one on the same director.
var ErrJobRunning = errors.New("another roll job is running")

// ErrInterrupted refuses a roll job for good. It was due before the interruption, so nobody has meant it as a retry.
var ErrInterrupted = errors.New("the roll that this job has waited for was interrupted")

// ErrStillUpdating refuses a roll job until the timeout of an interrupted update has passed.
var ErrStillUpdating = errors.New("an interrupted update may still be running")

// A Run is one run of a roll job. All jobs of a director have the same owner, so only the run says which of them a
// lease and its drains belong to. It outlasts a reload if its job does.
type Run struct {
	Owner    model.Owner
	Machines map[netip.Addr]bool
	// HasWaited is true if another roll has kept this run from beginning.
	HasWaited bool
	// Done is closed when the run has ended or was cancelled.
	Done <-chan struct{}
	// Outcome is responsible for the drains of the run.
	Outcome *model.Run
}

func (r Run) hasEnded() bool {
	select {
	case <-r.Done:
		return true
	default:
		return false
	}
}

// BeginRun leases the machines of a run until it ends, unless another run has one of them, or was interrupted there.
func (sc *Service) BeginRun(run Run, group *cluster.Status) error {
	for machine := range run.Machines {
		if sc.isInRun(machine) {
			return ErrJobRunning
		}
	}
	for _, drain := range activeRecords(sc.records, AdminStates) {
		err := sc.checkTakeover(run, drain, group)
		if err != nil {
			return err
		}
	}
	local := sc.local()
	local.runs = append(slices.DeleteFunc(local.runs, Run.hasEnded), run)
	return nil
}

// checkTakeover returns an error if an earlier job has left a drain that a run must not take over.
func (sc *Service) checkTakeover(run Run, drain *Record, group *cluster.Status) error {
	const format = "%w on %v; check that server, and then run: luavs resume %v"
	machine := drain.Server.Addr()
	if !run.Machines[machine] || !IsOfRoll(adminStateOf(drain)) || !IsRollJob(drain.Owner) {
		return nil
	}
	wasInterrupted := drain.RollStopped != "" || !isJobOfLiveDirector(drain.Owner, group)
	if wasInterrupted && run.HasWaited {
		return fmt.Errorf(format, ErrInterrupted, drain.Server, machine)
	}
	if drain.Owner != run.Owner {
		return nil
	}

	// Just after a cancellation or a start, this run can be the first to find the drain. Its grace is the roll's timeout.
	since := sc.NoteInterruption(KeyOf(drain))
	if time.Since(since) < drain.Grace {
		return fmt.Errorf(format, ErrStillUpdating, drain.Server, machine)
	}
	return nil
}

// An interruption says when a drain, which its stamp identifies, has lost its run.
type interruption struct {
	stamp int64
	since time.Time
}

// NoteInterruption notes that an existing drain has lost its run, and returns when that was first noted.
func (sc *Service) NoteInterruption(drain Key) time.Time {
	noted, stamp := sc.local().interruptions, sc.Get(drain).Stamp
	if noted[drain].stamp != stamp {
		noted[drain] = interruption{stamp, time.Now()}
	}
	return noted[drain].since
}

func (sc *Service) isInRun(machine netip.Addr) bool {
	return slices.ContainsFunc(sc.local().runs, func(r Run) bool { return !r.hasEnded() && r.Machines[machine] })
}

// rollOf returns the running roll job to which a drain belongs, or nil.
func (sc *Service) rollOf(drain Key) *model.Run {
	if sc.rolls == nil {
		return nil
	}
	for _, run := range sc.rolls.runs {
		isItsDrain := run.Owner == drain.Owner && run.Machines[drain.Server.Addr()]
		if isItsDrain && run.Outcome.Ended() == nil {
			return run.Outcome
		}
	}
	return nil
}

// Leftovers returns the drains of this director's roll jobs that belong to no run.
func (sc *Service) Leftovers(job model.Owner) []*Record {
	return slices.DeleteFunc(sc.drainsOf(job), func(r *Record) bool { return sc.rollOf(KeyOf(r)) != nil })
}
