package model

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/ipvs"
)

// A Keeper saves what must outlive the process. What is passed to it never changes afterwards.
type Keeper interface {
	// Recall returns the state that was saved when the process started.
	Recall() map[ipvs.ServiceKey]*Kept

	// Keep saves the state of a service; nil means that we do not own it any more. It does not
	// wait for a disk.
	Keep(key ipvs.ServiceKey, k *Kept)

	// Sync waits until all that was passed to Keep is on disk.
	Sync(ctx context.Context) error
}

// Kept is the saved state of a service that we own. Fields are added to it, never renamed: a
// later version reads what an earlier one has written.
type Kept struct {
	Policy  string       `json:"policy"` // the one that declared it last
	Name    string       `json:"name"`   // its name then, for logs
	Servers []KeptServer `json:"servers,omitempty"`
	Added   []Added      `json:"added,omitempty"`  // servers that the policy's text does not declare
	Drains  []KeptDrain  `json:"drains,omitempty"` // destinations that are draining
	Quorum  Quorum       `json:"quorum,omitempty"` // by the last decision
	Step    *KeptStep    `json:"step,omitempty"`   // the present one of max_change

	Absent []Absent `json:"absent,omitempty"` // servers that their source has dropped while an operator had marked them

	Decision *DecisionRecord `json:"decision,omitempty"` // the last good one of its policy function

	// OrderManaged is true if the destinations of its hashing scheduler may be sorted without another cause.
	OrderManaged bool `json:"order_managed,omitempty"`

	// How long its connections may stay when it is removed.
	Drain time.Duration `json:"drain,omitempty"`

	// QuorumTold is true if this process has found out whether there is a quorum. It is not
	// saved, only handed from one policy to another.
	QuorumTold bool `json:"-"`
}

// KeptServer is the saved state of a server.
type KeptServer struct {
	Addr   netip.AddrPort `json:"addr"`
	Mark   *Mark          `json:"mark,omitempty"`
	State  health.State   `json:"state"`  // as its mark has it, or else its checks
	Health health.State   `json:"health"` // as its checks have it
	Since  time.Time      `json:"since"`
	Reason string         `json:"reason,omitempty"`
	Failed bool           `json:"failed,omitempty"` // it is down, and a check has failed since it was up
	Serves bool           `json:"serves,omitempty"` // the last decision gave it a weight above zero

	OtherMarks []Mark `json:"other_marks,omitempty"` // of other owners than that of Mark

	Weight   int `json:"weight"`   // as it was last set
	Declared int `json:"declared"` // as the policy's text had it

	Drain time.Duration `json:"drain,omitempty"` // how long its connections may stay when it is removed

	Flaps     int           `json:"flaps,omitempty"`
	Held      time.Duration `json:"held,omitempty"` // how long it is held down, in nanoseconds
	HeldUntil time.Time     `json:"held_until,omitzero"`
	RampSince time.Time     `json:"ramp_since,omitzero"`

	// See [ServerView].
	Startup       *Startup  `json:"startup,omitempty"`
	Returned      time.Time `json:"returned,omitzero"`
	TakenByPolicy bool      `json:"taken_by_policy,omitempty"`
	WasStandby    bool      `json:"was_standby,omitempty"`

	Checks   []KeptCheck `json:"checks,omitempty"`
	Combined *KeptCheck  `json:"combined,omitempty"` // the verdict of the Combiner
}

// Absent is a server that no source lists at present, with the operator's mark that waits for it.
type Absent struct {
	Addr  netip.AddrPort `json:"addr"`
	Name  string         `json:"name"`
	Since time.Time      `json:"since"`
	Mark  Mark           `json:"mark"`
}

// KeptCheck is the saved state of a check on a server.
type KeptCheck struct {
	ID      string        `json:"id,omitempty"`
	State   health.State  `json:"state"`
	Streak  int32         `json:"streak,omitempty"`
	Lean    int32         `json:"lean,omitempty"` // [health.Health.Progress]
	Advice  checks.Advice `json:"advice,omitzero"`
	Reason  string        `json:"reason,omitempty"`
	Cause   checks.Cause  `json:"cause,omitempty"`
	Standby bool          `json:"standby,omitempty"` // see [checks.Result]
	Orphan  bool          `json:"orphan,omitempty"`  // see [checks.Result]
	Memory  string        `json:"memory,omitempty"`  // what the last run left for the next one
	At      time.Time     `json:"at,omitzero"`
}

// KeptDrain is the saved state of a [Drain].
type KeptDrain struct {
	Addr   netip.AddrPort `json:"addr"`
	Weight int            `json:"weight"` // that it had in rotation
	Why    string         `json:"why,omitempty"`
	Since  time.Time      `json:"since"`
	Until  time.Time      `json:"until,omitzero"`
}

// KeptStep is the saved state of a [plan.ChangeStep].
type KeptStep struct {
	Since time.Time        `json:"since"`
	Began []netip.AddrPort `json:"began"`          // servers in rotation when it began
	Held  []netip.AddrPort `json:"held,omitempty"` // servers that stay in rotation until the next step
}

// Same reports whether two states are the same, but for texts and times of results that changed
// nothing.
func (k *Kept) Same(o *Kept) bool {
	return k != nil && o != nil && k.Policy == o.Policy && k.Name == o.Name && k.Drain == o.Drain && k.Quorum == o.Quorum &&
		k.OrderManaged == o.OrderManaged && slices.EqualFunc(k.Absent, o.Absent, Absent.same) &&
		k.Step.same(o.Step) && k.Decision.same(o.Decision) && slices.EqualFunc(k.Drains, o.Drains, KeptDrain.same) &&
		slices.Equal(k.Added, o.Added) && slices.EqualFunc(k.Servers, o.Servers, KeptServer.same)
}

func (k KeptServer) same(o KeptServer) bool {
	if (k.Combined == nil) != (o.Combined == nil) || k.Combined != nil && !k.Combined.same(*o.Combined) {
		return false
	}
	if (k.Mark == nil) != (o.Mark == nil) || k.Mark != nil && !k.Mark.same(*o.Mark) {
		return false
	}
	return k.Addr == o.Addr && k.State == o.State && k.Health == o.Health && k.Since.Equal(o.Since) && k.Failed == o.Failed && k.Serves == o.Serves &&
		k.Weight == o.Weight && k.Declared == o.Declared && k.Drain == o.Drain &&
		k.Flaps == o.Flaps && k.HeldUntil.Equal(o.HeldUntil) && k.RampSince.Equal(o.RampSince) &&
		k.Startup.same(o.Startup) && k.Returned.Equal(o.Returned) && k.TakenByPolicy == o.TakenByPolicy && k.WasStandby == o.WasStandby &&
		slices.EqualFunc(k.OtherMarks, o.OtherMarks, Mark.same) && slices.EqualFunc(k.Checks, o.Checks, KeptCheck.same)
}

func (s *Startup) same(o *Startup) bool {
	if s == nil || o == nil {
		return s == o
	}
	return s.Since.Equal(o.Since) && s.Awaited.Equal(o.Awaited)
}

func (a Absent) same(o Absent) bool {
	return a.Addr == o.Addr && a.Name == o.Name && a.Since.Equal(o.Since) && a.Mark.same(o.Mark)
}

func (k *KeptStep) same(o *KeptStep) bool {
	if k == nil || o == nil {
		return k == o
	}
	return k.Since.Equal(o.Since) && slices.Equal(k.Began, o.Began) && slices.Equal(k.Held, o.Held)
}

func (k KeptDrain) same(o KeptDrain) bool {
	return k.Addr == o.Addr && k.Weight == o.Weight && k.Since.Equal(o.Since) && k.Until.Equal(o.Until)
}

func (m Mark) same(o Mark) bool {
	return m.Kind == o.Kind && m.Owner == o.Owner && m.Why == o.Why && m.By == o.By && m.Since.Equal(o.Since) && m.Until.Equal(o.Until) &&
		m.Expires.Equal(o.Expires) && m.Grace == o.Grace && m.Failing == o.Failing && m.Out.Equal(o.Out)
}

func (k KeptCheck) same(o KeptCheck) bool {
	return k.ID == o.ID && k.State == o.State && k.Streak == o.Streak && k.Lean == o.Lean && k.Advice == o.Advice &&
		k.Standby == o.Standby && k.Orphan == o.Orphan
}

// Result returns the saved result, as far as it was saved.
func (k KeptCheck) Result() checks.Result {
	r := checks.Result{Reason: k.Reason, Cause: k.Cause, Standby: k.Standby, Orphan: k.Orphan, Memory: k.Memory, Advice: k.Advice}
	switch k.State {
	case health.StateUp:
		r.Outcome = checks.Pass
	case health.StateDown:
		r.Outcome = checks.Fail
	}
	return r
}

// Server returns the saved state of a server, or nil.
func (k *Kept) Server(addr netip.AddrPort) *KeptServer {
	if k != nil {
		for i := range k.Servers {
			if k.Servers[i].Addr == addr {
				return &k.Servers[i]
			}
		}
	}
	return nil
}
