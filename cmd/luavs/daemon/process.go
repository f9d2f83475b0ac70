package daemon

import (
	"context"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/doctor/watch"
	"luavs/engine/control"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/status/phrase"
	"luavs/engine/store"
	"luavs/internal/metrics"
	"luavs/ipvs/proxy"
	"luavs/luaapi/reload"
)

// A process holds the parts of the daemon. Four of them stop in a fixed order, because each uses the next one until it
// has stopped: vips, policies, engine, and finally store. The group stops together with the engine, and the listeners
// and the other background tasks together with the policies.
type process struct {
	config Config
	log    *slog.Logger

	// surroundings is zero unless the daemon is simulated.
	surroundings Surroundings

	engine   *control.Engine
	policies *reload.Set
	vips     *vrrp.Set

	// vipFollower tells the engine and the other directors which VIPs this director holds.
	vipFollower   *vipFollower
	offerReporter *offerReporter

	// group shares state with the other directors of a cluster or a pair.
	group *cluster.Group

	// diagnoser runs the checks of luavs doctor in the background. Its results are called findings.
	diagnoser *watch.Watcher

	// store saves the state that must survive a restart.
	store *store.Store

	// unsaved tracks the operator commands that are in effect but have not reached the disk.
	unsaved unsavedCommands

	// stateFailure says why the store is only in memory although --state names a directory. It is usually empty.
	stateFailure string

	// lastCrash is zero unless the state directory has the trace of a crash.
	lastCrash crash

	ports         ports
	api           apiPort
	prerequisites prerequisites

	// keys is nil if the daemon serves neither the dashboard nor the API.
	keys *api.Keys

	// customMetrics has the metrics that policies define.
	customMetrics *metrics.Registry

	supervisor *supervisor
	tuner      GCTuner

	// proxy forwards the traffic with --dataplane proxy, and is nil otherwise.
	proxy *proxy.Proxy

	// services has the engine's saved state for a successor. It is nil without the proxy.
	services *serviceSaver

	predecessor predecessor

	// statusLine is locked while a status is made and sent, so that an older one cannot replace a newer one.
	statusLine struct {
		sync.Mutex
		refusal string
	}

	// unlock releases the instance lock.
	unlock func()

	// hangups receives SIGHUP.
	hangups <-chan os.Signal

	// isStopping is true once a stop has been requested, even while that waits for running work.
	isStopping atomic.Bool
}

// notifyStatus sends the service manager a one-line summary of the status. The assignments are further lines of the
// sd_notify(3) protocol, such as READY=1.
func (p *process) notifyStatus(ctx context.Context, assignments ...string) {
	if !p.supervisor.isPresent() {
		return
	}
	p.statusLine.Lock()
	defer p.statusLine.Unlock()
	assignments = append(assignments, "STATUS="+phrase.JoinNonEmpty("; ", p.summary(ctx), p.statusLine.refusal))
	p.supervisor.notify(assignments...)
}

// reloadOnHangup reloads all policies at each SIGHUP. Errors in them are logged by the reload, and do not stop the
// daemon.
func (p *process) reloadOnHangup(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-p.hangups:
			p.supervisor.notifyReloading()
			p.policies.Reload(ctx)
			p.notifyStatus(ctx, "READY=1")
		}
	}
}
