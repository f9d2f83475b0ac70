package model

import "time"

// MaxStopDelay limits how long a stop waits for runs. TimeoutStopSec in docs/luavs.service must be longer.
const MaxStopDelay = time.Minute

// A StopStage says where a stop waits for runs. Each stage waits for more than the one before it.
type StopStage int

const (
	// BeforeFailover precedes the release of the VIPs. Only a policy that sets reload_grace delays that.
	BeforeFailover StopStage = iota
	// AfterFailover follows the release on a director that must be back soon. The handlers of the event backup delay
	// that too, because they stop what only a master may run.
	AfterFailover
	// BeforeExit precedes the cancellation of all work.
	BeforeExit
)

// LastingWork is a [WorkList] that decides itself what a reload or a stop does to its work. It also lists the work that
// earlier versions of the policy are finishing. None of its methods blocks.
type LastingWork interface {
	WorkList

	// Supervise is called when the version becomes active.
	Supervise(WorkSupervisor)

	// Reserve counts a run as begun until release is called, so that a reload cannot come between its due time and the
	// start of its goroutine.
	Reserve() (release func())

	// Replace is called when the next version becomes active, whose list is nil if the policy is removed. If it
	// returns true, the [Handle] of this version stays connected, and the policy disconnects it when it has finished.
	Replace(next WorkList) (isFinishing bool)

	// DelaysStop reports whether a stop that was requested at some time should still wait.
	DelaysStop(requested time.Time, stage StopStage) bool

	// Close cancels the work of this version. If it is the active one, that includes the work of earlier versions.
	Close()
}

// A WorkSupervisor is the engine as [LastingWork] sees it. Its methods neither block nor call the list.
type WorkSupervisor interface {
	// Interrupted reports work that is about to be cancelled.
	Interrupted([]Work, Interruption)

	// Failed reports an error in a version that has been replaced.
	Failed(origin WorkOrigin, evidence string)

	// Succeeded ends the warning that Interrupted or Failed has raised for an origin.
	Succeeded(WorkOrigin)

	// IsStopping reports whether the daemon only waits for running work before it stops.
	IsStopping() bool
}

// An Interruption says why work is cancelled.
type Interruption struct {
	Why string

	// Advice says how to prevent it. It is empty if the cancellation is intended, and so is no problem.
	Advice string

	// ExceedsLimit is true if the policy wanted the work to finish. That is a problem even if a job soon runs again.
	ExceedsLimit bool
}

// A WorkOrigin is the job, event or remedy that has led to some [Work]. It is zero for set-up code and the like, which
// a reload always cancels.
type WorkOrigin struct {
	// ID is the same in all versions of the policy. It is [Tracking.ID] if IsJob is true.
	ID    string
	IsJob bool

	// NeedsWarning is false if an interruption makes LuaVS repeat the work. A job that is due again soon gets no
	// warning either.
	NeedsWarning bool

	// Advice replaces [Interruption.Advice] in the warning, unless it is empty.
	Advice string
}
