package host

import (
	"iter"
	"log/slog"
	"net/netip"
	"sync/atomic"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/tlsclient"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/leadership"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/store"
	"luavs/engine/store/identity"
	"luavs/internal/files/regularfile"
	"luavs/internal/metrics"
	"luavs/ipvs"
	"luavs/ipvs/plan"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// A Kernel is the kernel of the module ipvs: an [ipvs.Client] or an [ipvs.Memory].
type Kernel interface {
	plan.Kernel
	ipvsSettings
	sysctls
	ipvs.SyncDaemons
	Flush() error
	Zero(keys ...ipvs.ServiceKey) error
	Connections(ipvs.ConnectionFilter) iter.Seq2[ipvs.Connection, error]
}

// ipvsSettings reads and changes settings of IPVS as a whole.
type ipvsSettings interface {
	Info() (ipvs.Info, error)
	Timeouts() (ipvs.Timeouts, error)
	SetTimeouts(ipvs.Timeouts) error
}

// sysctls has the variables of net.ipv4.vs.
type sysctls interface {
	Sysctl(name string) (string, error)
	SetSysctl(name, value string) error
}

// Host is the state of a policy that the functions of modules use.
type Host struct {
	Name   string // of the policy, as messages print it
	Log    func() *slog.Logger
	Kernel Kernel
	Handle *model.Handle
	Limits *limits
	Folder *regularfile.Folder

	Store   *store.Store
	Allow   Permissions
	Metrics *metrics.Registry
	Mocks   *Mocks // nil: the real one

	Candidate cluster.Candidate // for jobs that one director runs for all

	VIPs func() []vrrp.Status // of all policies; may be nil

	Addrs func() map[netip.Addr]bool // of the machine, including the VIPs that it holds

	TLS tlsclient.Cache // the certificates that the policy has declared, or used in calls of modules

	Work work.Registry

	// Rosters say which declaration of the previous version each one continues.
	Rosters identity.Set

	// Loading is true until the policy's file has run to its end.
	Loading atomic.Bool

	Script bool // runs once, outside the daemon
}

const hostKey vm.Slot[Host] = "luavs.host"

// Bind makes h the result of [Of] for a VM.
func (h *Host) Bind(L *lua.LState) { hostKey.Set(L, h) }

// Of returns the host of a VM, or nil if it runs no policy. It is for readers of fields.
func Of(L *lua.LState) *Host { return hostKey.Get(L) }

// PolicyName returns the name by which other directors know the policy. It is settled only when the policy is active.
func (h *Host) PolicyName() string { return h.Store.Values(h.Name).PolicyName() }

// RequireActive raises a Lua error if the policy is still loading, or no longer active.
// Every function that waits or changes something outside the policy calls it first.
func (h *Host) RequireActive(L *lua.LState, what string) {
	switch {
	case h.Handle.Over():
		L.RaiseError("%s: this policy is no longer active", what)
	case h.Loading.Load():
		L.RaiseError(`%s: a policy only declares while it loads; call this from on({ "start", "reload" }, f), every(), a check or a policy function`, what)
	}
}

// RequireDaemon raises a Lua error in a script that runs once: the function needs the daemon.
func (h *Host) RequireDaemon(L *lua.LState, what string) {
	if h.Script {
		L.RaiseError("%s: works only in a policy that luavs run loads, not in a script", what)
	}
}

// Elections returns the elections in which the policy's director takes part.
func (h *Host) Elections() leadership.Elections {
	return leadership.Elections{Candidate: &h.Candidate, VIPs: h.VIPs}
}
