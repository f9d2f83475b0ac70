package config

import (
	"net/netip"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/ipvs/sorrypage"
)

// Config is everything that one policy declares. It has been validated, and is immutable.
type Config struct {
	// Name identifies the policy across reloads. It is the path of the policy's file.
	Name string

	Services []model.Service
	Jobs     []model.Job
	Windows  []*model.Window
	Remedies []model.Remedy

	// Notifiers has the pause for each name that notifiers have. The engine only lets operators list and pause them.
	Notifiers map[string]model.PauseSwitch

	// HasNotifier is true if the policy declares a notifier, with or without a name.
	HasNotifier bool

	// VIPs are the virtual IPs that the director may hold. They are managed by a [vrrp.Set], not by the engine.
	VIPs []vrrp.Spec

	// Tracks are the checks whose states feed [vrrp.Spec.Track] of the VIPs.
	Tracks []Track

	// Share configures the [cluster.Group] through which several directors cooperate. It applies to all policies, and
	// is nil if this policy does not declare it.
	Share *cluster.Spec

	// Group is where the policy's jobs with once claim their runs. It exists even while nothing is shared, but may be nil.
	Group *cluster.Group

	// IsSharedByFlag is true if the flag --share takes the place of Share.
	IsSharedByFlag bool

	// ProbesAtOnce limits how many checks run concurrently; zero means 4096. Further checks wait, and services take
	// turns so that none is starved.
	ProbesAtOnce int

	Isolation model.Isolation

	// Restarted says how often and why the policy was restarted although its source had not changed. It is empty if
	// that has not happened.
	Restarted string

	// IsUnedited is true if this version has the same code as the previous one. A source that is missing from it may be
	// the work of a bad export, so its servers raise no [model.EventRemoved].
	IsUnedited bool

	// Emptying says why a virtual server may have lost all its servers in this version.
	Emptying Emptying

	// Hints tell the operator about effects of this version that may be unintended. The status shows them.
	Hints []string

	// Observer receives the policy's events. If it is nil, they are dropped.
	Observer model.Observer

	// Problems returns the faults of the policy's code, and the problems that the code has raised itself. A problem
	// of a virtual or real server has its Service and Addr set. Problems may be nil, and must not block.
	Problems func() []problem.Problem

	// Dismiss ends a [problem.FunctionFailed] until the function fails again, and reports whether it has done so. It may
	// be nil, and must not block.
	Dismiss func(problem.Problem) bool

	// Usage returns what the policy's code uses. It is nil if the policy has no code, and must not block.
	Usage func() model.Usage

	// Work lets operators list and cancel the policy's running functions. It is nil if the policy has no code.
	Work model.WorkList

	// Console lets operators run code inside the policy. It is nil if the policy has no code.
	Console model.Console

	// Handle is connected to the policy's loop while the policy is active. It may be nil if no code calls the loop.
	Handle *model.Handle
}

// An Emptying decides what becomes of the servers of a virtual server that declares neither servers nor sources any more.
type Emptying int

const (
	// EmptiedByCode removes them. Those that have stayed at an earlier load continue to stay.
	EmptiedByCode Emptying = iota

	// EmptiedByData keeps them, because a data file has changed, perhaps by a failed export.
	EmptiedByData

	// EmptiedOnRequest removes them all.
	EmptiedOnRequest
)

// SorryPages returns the sorry pages of all services, keyed by the address that [sorrypage.Destination] assigns.
func (c *Config) SorryPages() map[netip.AddrPort]*sorrypage.Page {
	pages := map[netip.AddrPort]*sorrypage.Page{}
	for _, service := range c.Services {
		if service.SorryPage == nil {
			continue
		}
		destination := sorrypage.Destination(service.Spec.ServiceKey)
		pages[destination.Addr] = service.SorryPage
	}
	return pages
}
