package faults

import (
	"slices"
	"time"
)

// An Outcome is what a policy has done in one scenario. Its times count from the start of the scenario.
type Outcome struct {
	Faults []Fault

	// Calls and Waits have the first occurrences of each, in order.
	Calls []Call
	Waits []Wait

	Drains   []Drain
	Pauses   []Pause
	Effects  []Effect
	Requests []Request
	Actions  Actions
	Touches  map[Touch]bool // in whole seconds

	// LeftAt says when each server last left the rotation. Its keys have the form of [Fault.Subject].
	LeftAt map[string]time.Duration

	// Unfinished has the positions of work that had not got past its first wait there, or its first run, at the end.
	Unfinished []string

	// Exposed has the waits that a reload could have cut off.
	Exposed []Exposure

	// WasMidway is true if, at some step of the scenario, work was unfinished or a server was taken out.
	WasMidway bool

	// IsBusy is true if a function that has drained a server was still running after the whole wait for its return.
	IsBusy bool

	// SawFailure is true if the health checks have found a server broken.
	SawFailure bool

	// ReadResponse is true if the policy has read the content, the status or the exit code of any response.
	ReadResponse bool

	// Guesses names the calls without a mock whose empty response the policy has read, most recently at LastGuess.
	Guesses   []string
	LastGuess time.Duration

	// LoadErr says why the policy did not load, at the start or later.
	LoadErr error

	UnsetVariables []string
	UsedMocks      []Mock // without their values
	MissingMocks   Mocks  // with examples as their values

	// These are the declarations of the policy, if it has loaded.
	IsLoaded bool
	Services []Service
	Jobs     []Job
	Windows  []Window
	Tracks   []string

	// HasOtherDirectors is true if the policy has a vrrp or share. ObstacleToPair says why no simulated pair can run it.
	HasOtherDirectors, HasVRRP bool
	ObstacleToPair             string

	// Only a scenario on a pair has these. At its end, Master is the director in charge, Absent has the healthy servers that
	// the policy keeps out, and Problems the names of the open problems.
	Departures []Departure
	Master     string
	Absent     []string
	Problems   []string

	// Destinations has the servers that were in the IPVS table after the first wait of the scenario.
	Destinations []Destination

	// These are the results of the Lua test.
	Err      error
	Gaps     []string
	Timeline []string
	Played   time.Duration
}

func (o Outcome) has(f Fault) bool { return slices.ContainsFunc(o.Faults, f.Is) }

// A FaultKind is a rule that a policy can break.
type FaultKind int

const (
	// Bug is a Lua error that the author did not raise on purpose.
	Bug FaultKind = iota

	// LeftOut is a healthy server that the policy does not return to rotation.
	LeftOut
)

// A Fault is a broken rule.
type Fault struct {
	Kind FaultKind
	Text string

	// Subject identifies the fault across scenarios. It is the line of a bug, or the server that is left out.
	Subject string

	// Cause is the same for servers that were left out in the same way.
	Cause string

	// At is when a bug occurred.
	At time.Duration
}

// Is reports whether two faults have the same subject.
func (f Fault) Is(other Fault) bool { return f.Kind == other.Kind && f.Subject == other.Subject }

// A Moment is when a call or a wait began.
type Moment struct {
	At       time.Duration
	IsRepeat bool

	// Absent has the servers that the policy kept out at the time, in the form of [Fault.Subject].
	Absent []string
}

// A Call is a request of the policy to the outside.
type Call struct {
	Moment
	Name        string // such as "http.get"
	Destination string
	Fields      string // the Lua table with which t:answer matches it
	InCheck     bool
	Run         RunID

	// Drained has the addresses of the servers that the policy had drained at the time, with a duration or without.
	Drained []string
}

// A RunID identifies, within one outcome, a run of a job or handler that has drained a server. It is zero for all others.
type RunID int

// A Drain is the first time that a line of the policy drains a server, or puts it in maintenance, without wait = true.
type Drain struct {
	At       time.Duration
	Position string
	Run      RunID

	// IsUnfinished is true if the run had not ended when the scenario did.
	IsUnfinished bool

	// Service is the key of the virtual server, and Server the address of the server.
	Service, Server string
}

// A Wait is a place at which a job, handler or task was blocked.
type Wait struct {
	Moment
	Position string
}

// A Pause is a wait of a handler, a task or a call of after that has taken longer than a few calls do.
type Pause struct {
	Position string

	// Began is when the work began, and At when it was seen waiting.
	Began, At time.Duration
}

// A Service is a virtual server or a monitor.
type Service struct {
	Name        string
	Key         string   // such as "tcp 10.0.0.1:80"
	Servers     []string // their addresses
	HasChecks   bool
	HasFunction bool // a policy function selects its servers
}

// A Destination is a real server in the IPVS table.
type Destination struct {
	Addr    string
	Subject string // as in a [Fault]
}

// A Job is a function of every or cron.
type Job struct {
	Name string
	Next func(after time.Time) time.Time
}

// A Window is a recurring period.
type Window struct {
	Name     string
	Next     func(after time.Time) time.Time
	Duration time.Duration
}
