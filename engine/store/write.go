package store

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"
)

// Run writes changes to the disk until ctx is cancelled. It then writes the remaining changes, and releases the
// directory. It always returns the error of ctx. A failed write is logged and reported by [Store.Problem]; that
// includes the final write, which is not retried.
func (s *Store) Run(ctx context.Context) error {
	if !s.Lasts() {
		<-ctx.Done()
		return ctx.Err()
	}
	defer s.close()

	// The loss notice is a file that lists the saved state that was lost. An operator deletes it to acknowledge the
	// losses, so it is polled for as long as it has any.
	ticks := s.lossNoticeTicks()
	for {
		select {
		case <-ctx.Done():
			s.isStopping = true
			s.write()
			return ctx.Err()
		case <-ticks:
			s.checkLossNotice()
			ticks = s.lossNoticeTicks()
		case <-s.wake:
			s.writeAndPause(ctx)
		}
	}
}

// writeAndPause writes the pending changes, and then waits so that further ones can accumulate. A call of Sync ends the
// wait early, unless the write has failed.
func (s *Store) writeAndPause(ctx context.Context) {
	began := time.Now()
	err := s.write()
	delay := max(minPause, pauseFactor*time.Since(began))
	skip := s.flushNow
	if err != nil {
		// The retry must happen even if nothing else changes.
		s.wakeUp()
		delay = retryInterval
		skip = nil
	}
	select {
	case <-ctx.Done():
	case <-time.After(delay):
	case <-skip:
	}
}

// close releases the directory. Calls of Sync that still wait fail.
func (s *Store) close() {
	if s.memory == nil {
		s.disk.close()
		defer s.lock.Close()
	}
	s.mu.Lock()
	s.closed = true
	for _, done := range s.waiting {
		done <- os.ErrClosed
	}
	s.mu.Unlock()
}

// write writes the changes since the last write.
func (s *Store) write() error {
	s.mu.Lock()
	pending, waiting := s.pending, s.waiting
	s.pending, s.waiting = map[entry]any{}, nil
	s.mu.Unlock()

	s.desiredMu.Lock()
	changed := s.desired.apply(pending)
	s.desiredMu.Unlock()

	err := s.refusal
	if err == nil {
		err = s.save(changed)
		s.recordWriteResult(err)
	}
	for _, done := range waiting {
		done <- err
	}
	return err
}

// save writes the changed entries, or the whole file if it is damaged or missing.
func (s *Store) save(changed []entry) error {
	if s.memory != nil {
		s.memory.update(s.desired, changed)
		return nil
	}
	if !s.needsRewrite && !s.disk.isIntact() {
		s.requireRewrite(errors.New("it was deleted or truncated"))
	}
	if s.needsRewrite {
		return s.rewrite()
	}
	if len(changed) == 0 {
		return nil
	}

	err := s.disk.update(s.desired, changed)
	if errors.Is(err, errFault) {
		s.requireRewrite(err)
		return s.rewrite()
	}
	if err != nil {
		// The next call does not get these changes again, so it must write everything.
		s.needsRewrite = true
	}
	return err
}

// rewrite replaces the state file by a new one with the desired content. It clears needsRewrite once both the file and
// the encryption key are on the disk.
func (s *Store) rewrite() error {
	fresh, err := create(s.disk.path, s.desired)
	if err != nil {
		return err
	}
	s.disk.close()
	s.disk = fresh
	if err := s.saveEncryptionKey(); err != nil {
		return err
	}
	s.needsRewrite = false
	return nil
}

// requireRewrite logs that something else has changed the file, and makes save write a new one.
func (s *Store) requireRewrite(reason error) {
	s.needsRewrite = true
	s.log.Warn("state file was changed outside LuaVS; rewriting it", "file", s.disk.path, "err", reason,
		"fix", "find the program that changes it")
}

// recordWriteResult updates [Store.Problem] after a write, and counts a successful write for [Store.Writes]. It logs
// only when the outcome differs from that of the previous write, so that retries do not flood the log.
func (s *Store) recordWriteResult(err error) {
	problem := ""
	switch {
	case err == nil:
	case s.isStopping:
		problem = fmt.Sprintf("cannot write the state file at shutdown, recent changes are lost: %v", err)
	default:
		problem = fmt.Sprintf("cannot write the state file, a restart would lose recent changes; retrying: %v", err)
	}
	s.mu.Lock()
	before := s.problem
	s.problem = problem
	if err == nil {
		s.writes++
	}
	s.mu.Unlock()

	if problem == before {
		return
	}
	switch {
	case err == nil:
		s.log.Info("state file is written again")
	case s.isStopping:
		s.log.Error("cannot write the state file at shutdown; recent changes are lost", "err", err)
	default:
		s.log.Error("cannot write the state file; a restart would lose recent changes; will retry",
			"every", retryInterval, "err", err)
	}
}

// content has the entries of a state file, with their values as JSON.
type content map[entry][]byte

// apply sets the given values, deletes the entries whose value is nil, and returns all those entries.
func (c content) apply(values map[entry]any) (changed []entry) {
	for e, v := range values {
		changed = append(changed, e)
		if v == nil {
			delete(c, e)
			continue
		}
		// Callers save only plain data, such as structs of strings, numbers and times, so Marshal can fail only through
		// a programming error. The entry then keeps its old value, and the other entries are still written.
		text, err := json.Marshal(v)
		if err == nil {
			c[e] = text
		}
	}
	return changed
}
