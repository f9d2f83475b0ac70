package state

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"
)

// Run writes changes to the disk until ctx ends. Then it writes the last ones, and releases the
// directory.
func (s *Store) Run(ctx context.Context) error {
	if s.dir == "" {
		<-ctx.Done()
		return ctx.Err()
	}
	defer s.close()
	ticks := s.noticeTicks()
	for {
		select {
		case <-ctx.Done():
			s.write()
			return ctx.Err()
		case <-ticks:
			s.checkNotice()
			ticks = s.noticeTicks()
			continue
		case <-s.wake:
		}
		began := time.Now()
		if err := s.write(); err != nil {
			s.wakeUp()
			pause(ctx, retryEvery, nil)
		} else {
			pause(ctx, max(minPause, pauseFactor*time.Since(began)), s.flushNow)
		}
	}
}

// pause waits for a duration, or until skip receives a value.
func pause(ctx context.Context, d time.Duration, skip <-chan struct{}) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	case <-skip:
	}
}

// close releases the directory. Calls of Sync that still wait fail.
func (s *Store) close() {
	s.disk.close()
	s.mu.Lock()
	s.ended = true
	for _, done := range s.waiting {
		done <- os.ErrClosed
	}
	s.mu.Unlock()
	s.lock.Close()
}

// write writes the changes since the last write.
func (s *Store) write() error {
	s.mu.Lock()
	pending, waiting := s.pending, s.waiting
	s.pending, s.waiting = map[entry]any{}, nil
	s.mu.Unlock()

	changed := s.desired.apply(pending)
	err := s.save(changed)
	s.setProblem(err)
	for _, done := range waiting {
		done <- err
	}
	return err
}

// save writes the changed entries, or the whole file if it is damaged or missing.
func (s *Store) save(changed []entry) error {
	if !s.needsRewrite && !s.disk.isIntact() {
		s.requireRewrite(errors.New("it was deleted or truncated"))
	}
	if !s.needsRewrite {
		if len(changed) == 0 {
			return nil
		}
		err := s.disk.update(s.desired, changed)
		s.needsRewrite = err != nil
		if !errors.Is(err, errFault) {
			return err
		}
		s.requireRewrite(err)
	}
	fresh, err := create(s.disk.path, s.desired)
	if err != nil {
		return err
	}
	s.disk.close()
	s.disk = fresh
	err = s.saveKey()
	s.needsRewrite = err != nil
	return err
}

// requireRewrite makes save write a new file.
func (s *Store) requireRewrite(reason error) {
	s.needsRewrite = true
	s.log.Warn("state file was changed outside LuaVS; rewriting it", "file", s.disk.path, "err", reason)
}

// setProblem sets the result of Problem, and logs a change.
func (s *Store) setProblem(err error) {
	problem := ""
	if err != nil {
		problem = fmt.Sprintf("cannot write the state file, a restart would lose recent changes; retrying: %v", err)
	}
	s.mu.Lock()
	before := s.problem
	s.problem = problem
	if err == nil {
		s.writes++
	}
	s.mu.Unlock()
	switch {
	case problem == before:
	case err != nil:
		s.log.Error("cannot write the state file; a restart would lose recent changes; will retry", "every", retryEvery, "err", err)
	default:
		s.log.Info("state file is written again")
	}
}

// content is the content of a file: values as JSON.
type content map[entry][]byte

// apply changes values, and returns the changed entries.
func (c content) apply(values map[entry]any) (changed []entry) {
	for e, v := range values {
		if v == nil {
			delete(c, e)
		} else if text, err := json.Marshal(v); err == nil { // plain structs: it never fails
			c[e] = text
		}
		changed = append(changed, e)
	}
	return changed
}
