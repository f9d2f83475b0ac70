package vrrp

import (
	"cmp"
	"context"
	"encoding/gob"
	"errors"
	"io"
	"sync"
	"time"

	"luavs/engine/model/history"
)

const (
	// restartEvery is how often a worker that keeps failing is started.
	restartEvery = time.Second

	// killDelay is how long a worker gets to hand over and exit.
	killDelay = 2 * maxHandOver
)

// supervise keeps a worker running from the first spec on. It returns when ctx has ended and the worker has exited.
func (s *Set) supervise(ctx context.Context) {
	for len(s.instructions().All) == 0 {
		select {
		case <-ctx.Done():
			return
		case <-s.changed:
		}
	}

	lastLogged := ""
	repeat(ctx, restartEvery, func() {
		err := s.runWorker(ctx)
		if err == nil {
			return
		}
		s.noteWorkerFailure(err)
		if err.Error() != lastLogged {
			lastLogged = err.Error()
			s.Log.Error("the process for virtual addresses has ended; starting it again", "err", err)
		}
	})
}

// noteWorkerFailure makes every status uncertain until the next worker reports.
func (s *Set) noteWorkerFailure(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reported = nil
	s.workerFailure = "its process has ended: " + err.Error()
}

// runWorker starts a worker, and returns when it has exited.
func (s *Set) runWorker(ctx context.Context) error {
	if s.isSimulated() {
		s.runSimulatedWorker(ctx)
		return nil
	}

	cmd := s.Worker()
	toWorker, stdinErr := cmd.StdinPipe()
	fromWorker, stdoutErr := cmd.StdoutPipe()
	startErr := cmd.Start()
	if err := cmp.Or(stdinErr, stdoutErr, startErr); err != nil {
		return err
	}
	cancelKill := context.AfterFunc(ctx, func() {
		time.AfterFunc(killDelay, func() { cmd.Process.Kill() })
	})
	defer cancelKill()

	s.exchange(ctx, toWorker, fromWorker)
	return cmd.Wait()
}

// runSimulatedWorker runs the worker in a goroutine, on a simulated network.
func (s *Set) runSimulatedWorker(ctx context.Context) {
	input, toWorker := io.Pipe()
	fromWorker, output := io.Pipe()
	go func() {
		err := work(input, output, simulatedOn(s.Kernel))
		output.CloseWithError(err)
	}()
	s.exchange(ctx, toWorker, fromWorker)
}

// exchange sends instructions and receives reports until the worker exits.
func (s *Set) exchange(ctx context.Context, toWorker io.WriteCloser, fromWorker io.Reader) {
	ctx, stopSending := context.WithCancel(ctx)
	var sending sync.WaitGroup
	sending.Go(func() { s.sendInstructions(ctx, toWorker) })

	s.receiveReports(fromWorker)

	stopSending()
	toWorker.Close()
	sending.Wait()
}

// sendInstructions sends them at the start and after each change. When ctx ends, it tells the worker to exit.
// A failed write means that the worker has exited, which [Set.supervise] reports.
func (s *Set) sendInstructions(ctx context.Context, toWorker io.Writer) {
	encoder := gob.NewEncoder(toWorker)
	var heartbeats <-chan time.Time
	if s.Forwarder == DaemonForwards {
		heartbeats = time.Tick(heartbeatEvery)
	}
	next := s.instructions()
	for {
		err := encoder.Encode(next)
		if err != nil {
			return
		}
		select {
		case <-s.changed:
			next = s.instructions()
		case <-heartbeats:
			next = instructions{Kind: heartbeat}
		case <-ctx.Done():
			encoder.Encode(s.lastInstructions(context.Cause(ctx)))
			return
		}
	}
}

// lastInstructions returns how the worker should end, given why [Set.Run] ends.
func (s *Set) lastInstructions(cause error) instructions {
	if errors.Is(cause, ErrDetach) {
		return instructions{Kind: detach}
	}
	return instructions{Kind: leaveVIPs, Withdraw: s.WithdrawAtEnd}
}

// receiveReports updates the status before it publishes the events of a report, so that handlers see the new state.
func (s *Set) receiveReports(fromWorker io.Reader) {
	decoder := gob.NewDecoder(fromWorker)
	for {
		var r report
		if err := decoder.Decode(&r); err != nil {
			return
		}
		s.noteSnapshots(r.All)
		if s.Changed != nil {
			s.Changed()
		}
		for _, e := range r.Events {
			s.publish(e)
		}
	}
}

// noteSnapshots takes the states in a report, and saves what has to survive a restart.
func (s *Set) noteSnapshots(all []snapshot) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.workerFailure = ""
	s.reported = map[string]Status{}
	for _, latest := range all {
		name := latest.Status.Name
		s.reported[name] = latest.Status
		if d := s.declared[name]; d != nil {
			s.peers.note(d.Spec, latest.Others)
		}
		if s.wasMaster[name] != latest.Claimed {
			s.wasMaster[name] = latest.Claimed
			saveOrDelete(s.Claims, name, true, latest.Claimed)
		}
	}
	s.dropInherited()
}

// recallMasterships returns the names of the specs with an open [pastMastership]. The saver may be nil.
func recallMasterships(saver history.Saver) map[string]bool {
	wasMaster := map[string]bool{}
	if saver != nil {
		for name := range saver.Recall() {
			wasMaster[name] = true
		}
	}
	return wasMaster
}
