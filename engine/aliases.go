package engine

import (
	"luavs/engine/checkpath"
	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/status"
)

// These types were released under this package's name, so programs may rely on the aliases. LuaVS itself uses the
// packages that define and document them, which a test enforces.
type (
	Added         = model.Added
	Check         = model.Check
	CheckStatus   = status.CheckStatus
	CheckView     = model.CheckView
	Combiner      = model.Combiner
	Config        = model.Config
	Decider       = model.Decider
	Decision      = model.Decision
	Difference    = plan.Difference
	Discovery     = model.Discovery
	Drain         = model.Drain
	DrainStatus   = status.DrainStatus
	Event         = model.Event
	EventKind     = model.EventKind
	Every         = model.Every
	Figures       = status.Figures
	Handle        = model.Handle
	Health        = health.Health
	HoldDown      = health.HoldDown
	Initial       = health.Initial
	Isolation     = model.Isolation
	Job           = model.Job
	Keeper        = model.Keeper
	Kept          = model.Kept
	KeptCheck     = model.KeptCheck
	KeptDrain     = model.KeptDrain
	KeptServer    = model.KeptServer
	KeptStep      = model.KeptStep
	Kernel        = plan.Kernel
	Limits        = health.Limits
	Listing       = model.Listing
	Mark          = model.Mark
	MarkKind      = model.MarkKind
	Marks         = checkpath.Marks
	MaxChange     = plan.MaxChange
	Member        = model.Member
	MemberStatus  = status.MemberStatus
	Observer      = model.Observer
	Once          = model.Once
	Part          = model.Part
	PathFigures   = checkpath.PathFigures
	PolicyStatus  = status.PolicyStatus
	Quorum        = model.Quorum
	Rule          = model.Rule
	Schedule      = model.Schedule
	Server        = model.Server
	ServerStatus  = status.ServerStatus
	ServerView    = model.ServerView
	Service       = model.Service
	ServiceStatus = status.ServiceStatus
	ServiceView   = model.ServiceView
	Source        = model.Source
	SourceStatus  = status.SourceStatus
	SourceView    = model.SourceView
	State         = health.State
	Status        = status.Status
	Step          = plan.Step
)

// These constants are aliases for the same reason.
const (
	EventAdded        = model.EventAdded
	EventChange       = model.EventChange
	EventConnected    = model.EventConnected
	EventDown         = model.EventDown
	EventDrained      = model.EventDrained
	EventDrift        = model.EventDrift
	EventIsolated     = model.EventIsolated
	EventQuorumFound  = model.EventQuorumFound
	EventQuorumGained = model.EventQuorumGained
	EventQuorumLost   = model.EventQuorumLost
	EventReload       = model.EventReload
	EventRemoved      = model.EventRemoved
	EventStart        = model.EventStart
	EventStop         = model.EventStop
	EventUp           = model.EventUp
	InitialDown       = health.InitialDown
	InitialFullyDown  = health.InitialFullyDown
	InitialFullyUp    = health.InitialFullyUp
	InitialUnknown    = health.InitialUnknown
	InitialUp         = health.InitialUp
	MarkDrain         = model.MarkDrain
	MarkMaintenance   = model.MarkMaintenance
	OriginAdded       = model.OriginAdded
	QuorumGained      = model.QuorumGained
	QuorumLost        = model.QuorumLost
	ResyncEvery       = plan.ResyncEvery
	StateDown         = health.StateDown
	StateDraining     = health.StateDraining
	StateMaintenance  = health.StateMaintenance
	StateUnknown      = health.StateUnknown
	StateUp           = health.StateUp
)

// These functions and variables are aliases for the same reason.
var (
	Drains        = model.Drains
	ErrNotInForce = model.ErrNotInForce
	ErrShort      = model.ErrShort
	PathMarks     = checkpath.PathMarks
	Plan          = plan.Plan
	PreviewPaths  = checkpath.PreviewPaths
	Start         = health.Start
)
