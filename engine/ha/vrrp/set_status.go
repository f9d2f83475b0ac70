package vrrp

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"luavs/engine/model/history"
)

// Status returns the state of all specs, sorted by name.
func (s *Set) Status() (all []Status) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(s.declared)) {
		all = append(all, s.status(s.declared[name]))
	}
	return all
}

// StatusOf returns the state of the spec with a name, or that of an uncertain backup.
func (s *Set) StatusOf(name string) Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	if d := s.declared[name]; d != nil {
		return s.status(d)
	}
	return uncertain(name)
}

// status completes the worker's last report with what the daemon knows. The caller holds the lock.
func (s *Set) status(d *declared) Status {
	spec := d.Spec
	st, isReported := s.reported[spec.Name]
	if !isReported {
		st = uncertain(spec.Name)
	}
	st.Policy = spec.Policy
	st.ID = spec.ID
	st.Group = spec.Group
	st.Addresses = append([]Address{}, spec.Addresses...) // A nil slice would be null in JSON.
	st.Tracked = d.tracked
	for listener, repeat := range d.listeners() {
		if d.lastState.Kind == history.Master && repeat.isWithheld() && listener.hasHandler(Master) {
			st.MasterNotRepeated = true
		}
	}
	st.Simulated = s.isSimulated()
	st.Since = cmp.Or(st.Since, d.since)
	st.Reason = cmp.Or(st.Reason, "starting")

	st.Yield = s.yields[spec.Name]
	st.Unfit = cmp.Or(s.workerFailure, st.Yield.text(), st.Unfit)
	st.Fit = st.Fit && st.Unfit == ""

	st.Heard = s.peers.alive[spec.Name]
	hearsBackups := spec.hasOnlyLuaVS() && !st.Uncertain && !st.Stopping
	hasListened := time.Since(d.since) >= peerPatience
	if hearsBackups && hasListened {
		st.Missing = s.peers.missing(spec)
		st.LostPeer = s.peers.lost(spec)
		st.Stopped = s.peers.expectedBack(spec)
	}
	return st
}

// uncertain returns the status of a spec on which no worker has reported.
func uncertain(name string) Status { return Status{Name: name, State: Backup, Uncertain: true} }

// Find returns the status with a name, or that of an uncertain backup and false. The name of an announce may lack its
// prefix length.
func Find(all []Status, name string) (Status, bool) {
	for _, s := range all {
		if s.Name == name || strings.HasPrefix(s.Name, name+"/") {
			return s, true
		}
	}
	return uncertain(name), false
}
