package policy

import (
	"sync"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/store"
	"luavs/ipvs"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/modules/alertlib"
	"luavs/luaapi/modules/joblib"
	"luavs/luaapi/modules/sourcelib"
)

// A runtime is the state that the functions of one policy share for as long as the policy exists. A feature that needs
// only the [callback.Env] belongs in a package of its own, as jobs and sources do.
type runtime struct {
	*callback.Env

	// Each of these fields holds the state of one feature, which its type describes.
	jobs           *joblib.Scheduler
	tasks          *joblib.Tasks
	alerts         *alertlib.Set
	sources        *sourcelib.Module
	storeReads     *host.StoreReads
	objects        objects
	remedies       remedyScope
	following      Following
	raised         raisedProblems
	overload       overload
	resumeWarnings resumeWarnings

	// announcements has the calls of vs:decide() that are on their way to the other directors.
	announcements sync.WaitGroup

	// checkErrors holds the last errors of checks that are written in Lua. They are kept apart from the errors of other
	// functions, which become problems of the policy, because the results of the checks already show them.
	checkErrors callback.ErrorLog

	// tags holds the tables behind rs.tags for each virtual server. The VM lock guards it.
	tags map[ipvs.ServiceKey]*serviceTags

	// keeps has the field keep of each virtual server that sets it. It does not change once the policy has loaded.
	keeps map[ipvs.ServiceKey]model.Reserve

	// vips manages the virtual IP addresses of all policies. It is nil outside the daemon.
	vips *vrrp.Set

	// hasPeers is true if share or the flag --share connects the directors to each other directly, without etcd.
	hasPeers bool

	// forIPVS is [Options.ForIPVS].
	forIPVS bool

	// started is [Options.Started].
	started time.Time
}

// storedValues returns the policy's part of the store, which survives reloads and restarts.
func (rt *runtime) storedValues() *store.Values { return rt.Store.Values(rt.Name) }

// isCurrent reports whether this version of the policy has been neither replaced nor stopped.
func (rt *runtime) isCurrent() bool { return !rt.Handle.Over() && !rt.Work.IsReplaced() }
