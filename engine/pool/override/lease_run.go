package override

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
)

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
