package vrrp

import (
	"encoding/gob"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"luavs/engine/model/history"
)

// The daemon sends the worker instructions, and gets reports back. A guard reads the instructions first, and speaks for a
// proxy that is frozen or dead.

// instructions are a message from the daemon to the worker.
type instructions struct {
	Kind instructionKind

	// All is sorted by name. It belongs to runSpecs, as does Forwarder.
	All       []assignment
	Forwarder Forwarder

	// Withdraw belongs to leaveVIPs, and is [Options.WithdrawAtEnd].
	Withdraw bool
}

// An instructionKind says what the worker is to do.
type instructionKind uint8

const (
	// runSpecs replaces the assignments.
	runSpecs instructionKind = iota

	// heartbeat only shows that the daemon runs.
	heartbeat

	// leaveVIPs has the worker hand over all VIPs and exit. leaveAfterCrash is the same from the [guard].
	leaveVIPs
	leaveAfterCrash

	// detach has the worker exit with the VIPs as they are; see [ErrDetach].
	detach
)

// An assignment is what the worker needs to run one spec.
type assignment struct {
	Spec    Spec
	Yield   Yield
	Fitness eligibility

	// Claimed is from the last snapshot, which may be that of an earlier worker.
	Claimed bool

	// Inherited counts only for a new instance.
	Inherited inheritedRole
}

// A report is a message from the worker to the daemon. It has the state of all instances after some events.
type report struct {
	All    []snapshot
	Events []event
}

// A snapshot is the state of one instance.
type snapshot struct {
	Status Status
	Others attendance

	// Claimed is true while no other master has confirmed this director's [pastMastership].
	Claimed bool
}

// An event is a [Change] or a new problem of the spec with a name.
type event struct {
	Name      string
	Kind      history.Kind
	Reason    string
	IsReturn  bool
	IsPlanned bool

	// IsUndeclared is true if the instance is stopping because its spec was removed. Another may have the name by now.
	IsUndeclared bool
}

// Work is the main function of [Options.Worker]. If its input ends without the instruction to leave, the daemon has
// died. Work then returns an error immediately, and the process must exit with the VIPs as they are. Only with
// [DaemonForwards] does it give them up first.
func Work(in io.Reader, out io.Writer) error {
	err := work(in, out, newLinux())
	if errors.Is(err, ErrDetach) {
		return nil
	}
	return err
}

// work reads and writes in separate goroutines, so that the loop never waits for the daemon.
func work(in io.Reader, out io.Writer, net network) error {
	received := make(chan instructions)
	unreadable := make(chan error, 1)
	go readInstructions(in, received, unreadable)

	input := make(chan instructions)
	failed := make(chan error, 1)
	g := &guard{toLoop: input}
	go func() { failed <- g.run(received, unreadable) }()

	reports := make(chan report)
	var writing sync.WaitGroup
	writing.Go(func() { writeReports(out, reports) })

	if err := newLoop(net).run(input, failed, reports); err != nil {
		return err
	}
	close(reports)
	writing.Wait()
	return nil
}

// readInstructions passes on the messages of the daemon, and then the error that ends them.
func readInstructions(in io.Reader, received chan<- instructions, unreadable chan<- error) {
	decoder := gob.NewDecoder(in)
	for {
		var latest instructions
		err := decoder.Decode(&latest)
		if err != nil {
			unreadable <- err
			return
		}
		received <- latest
	}
}

// writeReports ignores errors. They mean that the daemon has died, which readInstructions reports.
func writeReports(out io.Writer, reports <-chan report) {
	encoder := gob.NewEncoder(out)
	for r := range reports {
		encoder.Encode(r)
	}
}

const (
	// heartbeatEvery is how often a daemon that forwards shows the worker that it runs.
	heartbeatEvery = 500 * time.Millisecond

	// missedUntilFrozen is after how many missing heartbeats the daemon counts as frozen. They are counted, and not
	// timed, so that a pause of the whole machine is not held against the daemon.
	missedUntilFrozen = 6

	// missedUntilLongFreeze is after how many the freeze is a [longFreeze].
	missedUntilLongFreeze = 20

	frozenReason = "its proxy does not respond"
)

// A guard passes the daemon's instructions to the loop. With [DaemonForwards], it also speaks for a daemon that is
// frozen or dead, whose director would otherwise keep attracting clients that nothing serves. The worker then resigns
// with [failedMark], and falls silent if the freeze lasts. A heartbeat proves that the daemon runs, but not that it
// forwards.
type guard struct {
	toLoop chan<- instructions

	// last has the latest assignments, and missed counts the heartbeats that have been due since the latest message.
	last   instructions
	missed int
}

// run returns nil after it has passed on an instruction to leave. Otherwise, it returns why the daemon's messages have
// ended.
func (g *guard) run(received <-chan instructions, failed <-chan error) error {
	var due <-chan time.Time
	for {
		if due == nil && g.last.Forwarder == DaemonForwards {
			due = time.Tick(heartbeatEvery)
		}
		select {
		case latest := <-received:
			if latest.Kind == detach {
				return ErrDetach
			}
			g.pass(latest)
			if latest.Kind == leaveVIPs {
				return nil
			}
		case <-due:
			g.countMissed()
		case err := <-failed:
			if g.last.Forwarder != DaemonForwards {
				return err
			}
			g.toLoop <- instructions{Kind: leaveAfterCrash}
			return nil
		}
	}
}

// pass takes a message of the daemon. A heartbeat concerns the loop only if it ends a freeze.
func (g *guard) pass(latest instructions) {
	wasFrozen := g.missed >= missedUntilFrozen
	g.missed = 0
	if latest.Kind != heartbeat {
		g.last = latest
	}
	if latest.Kind != heartbeat || wasFrozen {
		g.toLoop <- g.last
	}
}

// countMissed marks the director as frozen when the daemon has missed enough heartbeats.
func (g *guard) countMissed() {
	g.missed++
	switch g.missed {
	case missedUntilFrozen:
		g.passFreeze(shortFreeze)
	case missedUntilLongFreeze:
		g.passFreeze(longFreeze)
	}
}

func (g *guard) passFreeze(length freeze) {
	frozen := g.last
	frozen.All = slices.Clone(frozen.All)
	for i := range frozen.All {
		frozen.All[i].Fitness.Unfit = frozenReason
		frozen.All[i].Fitness.Freeze = length
	}
	g.toLoop <- frozen
}
