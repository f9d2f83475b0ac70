package vrrp

import (
	"cmp"
	"context"
	"encoding/gob"
	"io"
	"sync"
	"time"

	"luavs/engine/journal"
)

// supervise keeps a worker running from the first spec on, until ctx has ended and it has left.
func (s *Set) supervise(ctx context.Context) {
	for len(s.orders().All) == 0 {
		select {
		case <-ctx.Done():
			return
		case <-s.changed:
		}
	}
	last := ""
	repeat(ctx, time.Second, func() {
		if err := s.runWorker(ctx); err != nil {
			s.locked(func() { s.reported, s.failure = nil, "its process has ended: "+err.Error() })
			if err.Error() != last {
				last = err.Error()
				s.Log.Error("the process for virtual addresses has ended; starting it again", "err", err)
			}
		}
	})
}

func (s *Set) runWorker(ctx context.Context) error {
	if s.Worker == nil {
		input, to := io.Pipe()
		from, output := io.Pipe()
		go func() { output.CloseWithError(work(input, output, simulatedOn(s.Kernel))) }()
		s.converse(ctx, to, from)
		return nil
	}
	cmd := s.Worker()
	to, err1 := cmd.StdinPipe()
	from, err2 := cmd.StdoutPipe()
	if err := cmp.Or(err1, err2, cmd.Start()); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { time.AfterFunc(2*maxHandOver, func() { cmd.Process.Kill() }) })()
	s.converse(ctx, to, from)
	return cmd.Wait()
}

// converse sends orders and receives reports until the worker ends.
func (s *Set) converse(ctx context.Context, to io.WriteCloser, from io.Reader) {
	var sending sync.WaitGroup
	defer sending.Wait()
	defer to.Close()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	sending.Go(func() {
		for out := gob.NewEncoder(to); out.Encode(s.orders()) == nil; {
			select {
			case <-s.changed:
			case <-ctx.Done():
				out.Encode(orders{Leave: true, Withdraw: s.WithdrawAtEnd})
				return
			}
		}
	})
	for in := gob.NewDecoder(from); ; {
		var r report
		if in.Decode(&r) != nil {
			return
		}
		s.note(r.All)
		if s.Changed != nil {
			s.Changed()
		}
		for _, e := range r.Events {
			s.tell(e)
		}
	}
}

// note takes the states of a report.
func (s *Set) note(all []standing) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reported, s.failure = map[string]Status{}, ""
	for _, v := range all {
		name := v.Status.Name
		s.reported[name] = v.Status
		if d := s.declared[name]; d != nil {
			s.peers.note(d.Spec, v.Others)
		}
		if s.claims[name] != v.Claimed {
			s.claims[name] = v.Claimed
			s.saveClaim(name, v.Claimed)
		}
	}
}

func (s *Set) saveClaim(name string, claimed bool) {
	switch {
	case s.Claims == nil:
	case claimed:
		s.Claims.Keep(name, true)
	default:
		s.Claims.Keep(name, nil)
	}
}

// tell passes an event to the log, the journal and the policy.
func (s *Set) tell(e event) {
	spec, name := Spec{}, e.Name // if it is no longer declared
	s.locked(func() {
		if d := s.declared[e.Name]; d != nil {
			spec, name = d.Spec, d.Spec.String()
		}
	})
	s.Journal.Add(spec.Policy, journal.Subject{Service: e.Name, Name: name}, e.Kind, e.Reason, "")
	switch e.Kind {
	case journal.Problem:
		s.Log.Warn("virtual address has a problem", "of", name, "err", e.Reason)
		return
	case journal.Fit:
		s.Log.Info("director is fit again", "for", name)
		e.Reason = "it is eligible again"
	case journal.Unfit:
		s.Log.Warn("director is not fit", "for", name, "reason", e.Reason)
	default:
		s.Log.Info("director changed its state", "for", name, "state", e.Kind, "reason", e.Reason)
	}
	s.notify(e)
}

// notify passes an event to the policy and the watchers. It keeps the lock, or a reload could come in between and lose the event.
func (s *Set) notify(e event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	d := s.declared[e.Name]
	if d == nil {
		return
	}
	if e.Kind == journal.Master || e.Kind == journal.Backup {
		d.told = e
	}
	if d.Spec.Notify != nil {
		d.Spec.Notify(string(e.Kind), e.Reason)
	}
	for watch := range s.watchers {
		(*watch)(Change{Of: d.Spec.String(), Policy: d.Spec.Policy, Kind: e.Kind, Reason: e.Reason, IsReturn: e.IsReturn})
	}
}
