package simulate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"luavs/cmd/luavs/simulate/faults"
	"luavs/engine/alert/notify"
	"luavs/engine/model"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// An observer collects what a policy does during one story of a search for faults. Any goroutine may call the methods
// that begin with "note". They do nothing for a nil observer, and neither do endStory and finish.
type observer struct {
	timeline *timeline
	called   chan struct{} // wakes the story, so that it sees the policy wait for even the shortest call

	mu        sync.Mutex
	outcome   faults.Outcome
	isOver    bool            // the story has ended, and only waits for servers to return
	endedAt   time.Time       // when it ended
	callCount map[string]int  // by call and destination
	visits    map[string]int  // the same, since the latest step of the story
	assumed   map[string]call // the calls that got an empty response, by destination
	draining  []*model.Run    // the runs that have drained a server
	departed  []place         // the servers that have left the rotation since the latest look

	// Only the goroutine of the story uses these.
	firstWaits map[string]model.Work // the first wait at each position
	lastWaits  map[string]time.Time  // when the latest wait at each position began
	waitVisits map[string]int        // how many waits each position has had since the latest step of the story
	firstRuns  map[string]time.Time  // when each job first started
	paused     map[string]bool       // the positions with a pause since the latest step of the story
	seenCalls  int                   // how many of the outcome's calls have their absent servers
}

// maxVisits is how often the same call or wait is recorded after each step of a story. The second time often differs
// from the first, because the policy has remembered something.
const maxVisits = 2

func newObserver(timeline *timeline) *observer {
	return &observer{
		timeline: timeline, called: make(chan struct{}, 1), callCount: map[string]int{}, visits: map[string]int{}, assumed: map[string]call{},
		firstWaits: map[string]model.Work{}, lastWaits: map[string]time.Time{}, waitVisits: map[string]int{}, firstRuns: map[string]time.Time{},
		paused: map[string]bool{}, outcome: faults.Outcome{Touches: map[faults.Touch]bool{}},
	}
}

// record calls change with the lock, unless the observer is nil.
func (o *observer) record(change func(*faults.Outcome)) {
	if o == nil {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	change(&o.outcome)
}

// offset returns the time from the start of the story until an instant.
func (o *observer) offset(at time.Time) time.Duration {
	o.timeline.mu.Lock()
	defer o.timeline.mu.Unlock()
	return at.Sub(o.timeline.began)
}

func (o *observer) noteCall(ctx context.Context, c call) {
	o.record(func(out *faults.Outcome) {
		destination := c.stableDestination()
		key := c.name + " " + c.target()
		o.callCount[key]++
		o.visits[key]++
		if o.callCount[key] == 1 && !isCheck(ctx) {
			fields := c.patternFor(destination).luaFields()
			out.Effects = append(out.Effects, faults.Effect{At: o.offset(time.Now()), Call: c.name, Fields: fields})
		}
		if o.isOver || o.visits[key] > maxVisits {
			return
		}
		out.Calls = append(out.Calls, faults.Call{
			Name: c.name, Destination: c.target(), Fields: c.patternFor(destination).luaFields(), InCheck: isCheck(ctx),
			Run: o.drainingRun(ctx), Moment: faults.Moment{At: o.offset(time.Now()), IsRepeat: o.callCount[key] > 1},
		})
		o.wake()
	})
}

func (o *observer) wake() {
	select {
	case o.called <- struct{}{}:
	default:
	}
}

// noteRequest records the HTTP requests and the programs of the policy's own logic.
func (o *observer) noteRequest(ctx context.Context, c call) {
	o.record(func(out *faults.Outcome) {
		if o.isOver || isCheck(ctx) || notify.IsDelivery(ctx) {
			return
		}
		peer := c.peer()
		if peer == "" {
			return
		}
		out.Requests = append(out.Requests, faults.Request{
			At: o.offset(time.Now()), Name: c.name, Peer: peer, Fields: c.fullPattern().luaFields(),
		})
	})
}

func (o *observer) noteMocked(c, pattern call) {
	o.record(func(out *faults.Outcome) {
		delete(o.assumed, c.destination())
		out.UsedMocks = appendNew(out.UsedMocks, faults.Mock{Kind: faults.Answer, Name: pattern.name, Fields: pattern.luaFields()})
	})
}

// noteAssumed records that a call gets an empty response. A simulation hook reports whether the policy reads that of a
// request or a program. Most other calls are made only for their response.
func (o *observer) noteAssumed(c call) {
	o.record(func(*faults.Outcome) {
		o.assumed[c.destination()] = c
		hasReadHook := strings.HasPrefix(c.name, "http.") || c.name == "exec.run"
		if !hasReadHook {
			o.addGuess(c)
		}
	})
}

func (o *observer) noteRead(destination string) {
	o.record(func(out *faults.Outcome) {
		out.ReadResponse = true
		if c, isAssumed := o.assumed[destination]; isAssumed {
			o.addGuess(c)
		}
	})
}

// noteReadStatus adds no guess, because success is a plausible status for most calls.
func (o *observer) noteReadStatus() {
	o.record(func(out *faults.Outcome) { out.ReadResponse = true })
}

func (o *observer) addGuess(c call) {
	o.outcome.Guesses = appendNew(o.outcome.Guesses, c.name+" "+c.target())
	o.outcome.LastGuess = o.offset(time.Now())
	o.outcome.MissingMocks.Add(faults.ExampleAnswer(c.name, c.patternFor(c.stableDestination()).luaFields()))
}

// noteMissing records a mock without which some logic of the policy does not run.
func (o *observer) noteMissing(m faults.Mock) {
	o.record(func(out *faults.Outcome) { out.MissingMocks.Add(m) })
}

func (o *observer) noteTouch(service string) {
	o.record(func(out *faults.Outcome) {
		if !o.isOver {
			out.Touches[faults.Touch{Service: service, At: o.offset(time.Now()).Truncate(time.Second)}] = true
		}
	})
}

func (o *observer) noteUnset(variable string) {
	o.record(func(out *faults.Outcome) { out.UnsetVariables = appendNew(out.UnsetVariables, variable) })
}

func (o *observer) noteLoadError(err error) {
	o.record(func(out *faults.Outcome) { out.LoadErr = err })
}

// noteBug records the first error of each line.
func (o *observer) noteBug(err error) {
	o.record(func(out *faults.Outcome) {
		bug := faults.Fault{Kind: faults.Bug, Subject: err.Error(), Text: err.Error(), At: o.offset(time.Now())}
		if luaErr, ok := errors.AsType[*vm.Error](err); ok && luaErr.Line > 0 {
			bug.Subject = fmt.Sprintf("%s:%d", luaErr.File, luaErr.Line)
		}
		if !slices.ContainsFunc(out.Faults, bug.Is) {
			out.Faults = append(out.Faults, bug)
		}
	})
}

// noteLeftOut records the result of t:expect_restored.
func (o *observer) noteLeftOut(t *test, absent []absence) {
	o.record(func(out *faults.Outcome) {
		for _, a := range absent {
			out.Faults = append(out.Faults, faults.Fault{
				Kind: faults.LeftOut, Subject: a.place.String(), Text: a.String(), Cause: a.condition + " " + a.reason,
			})
		}
		out.IsBusy = slices.ContainsFunc(t.work(), func(w model.Work) bool {
			return len(w.KeepsOut) > 0 && w.Since.Before(o.endedAt)
		})
	})
}

// noteServers records the virtual servers as they are at the first look, and whether any server is down or the
// policy is in the middle of something now.
func (o *observer) noteServers(t *test) {
	var services []faults.Service
	hasFailure, isMidway := false, len(t.work()) > 0
	for _, s := range t.lb().services() {
		service := faults.Service{Name: s.Name, Key: s.Service, HasFunction: s.View.Basis.Function}
		for _, srv := range s.Servers {
			service.Servers = append(service.Servers, srv.Addr)
			hasFailure = hasFailure || srv.Failed
			service.HasChecks = service.HasChecks || len(srv.Checks) > 0
		}
		hasFailure = hasFailure || slices.ContainsFunc(s.View.Servers, t.isFoundBroken)
		isMidway = isMidway || slices.ContainsFunc(s.View.Servers, isTakenOut)
		services = append(services, service)
	}
	if len(services) == 0 {
		services = t.kernelServices()
	}
	o.record(func(out *faults.Outcome) {
		out.SawFailure = out.SawFailure || hasFailure
		out.WasMidway = out.WasMidway || isMidway
		if out.Services == nil {
			out.Services, out.Destinations = services, t.destinations()
		}
	})
}

func isTakenOut(srv *model.ServerView) bool { return srv.AdminState.Kind != "" || srv.Configured == 0 }

// isFoundBroken reports whether the checks have noticed a failure that the story has caused. Such a server does not
// count as failed once the policy has made it a standby.
func (t *test) isFoundBroken(srv *model.ServerView) bool {
	return srv.WhyDown == model.CheckFailed && t.behaviourAt(srv.Destination.Addr).failure != ""
}

// destinations returns the real servers of the IPVS table.
func (t *test) destinations() (all []faults.Destination) {
	for _, entry := range t.lb().kernel.table() {
		for _, d := range entry.Destinations {
			all = append(all, faults.Destination{Addr: d.Addr.String(), Subject: place{entry.ServiceKey, d.Addr}.String()})
		}
	}
	return all
}

// kernelServices returns the services of the IPVS table, for a policy that creates them with the module ipvs.
func (t *test) kernelServices() (all []faults.Service) {
	for _, entry := range t.lb().kernel.table() {
		service := faults.Service{Name: entry.ServiceKey.String()}
		for _, d := range entry.Destinations {
			service.Servers = append(service.Servers, d.Addr.String())
		}
		all = append(all, service)
	}
	return all
}

// endStory records the work that the policy has not finished when the steps of the story are over.
func (o *observer) endStory(t *test) {
	o.record(func(out *faults.Outcome) {
		o.isOver, o.endedAt = true, time.Now()
		for _, w := range t.work() {
			position, since := waitOf(w)
			first := o.firstWaits[position]
			_, firstSince := waitOf(first)
			isFirstWait := position != "" && first.Name == w.Name && firstSince.Equal(since)
			isFirstRun := position != "" && w.Since.Equal(o.firstRuns[w.Name])
			if isFirstWait || isFirstRun {
				out.Unfinished = appendNew(out.Unfinished, position)
			}
		}
	})
}

// finish records what the policy has declared, and which servers it has put in rotation or taken out.
func (o *observer) finish(t *test) {
	o.record(func(out *faults.Outcome) {
		p := t.lb().policies()[t.policy]
		out.IsLoaded = p != nil
		if p == nil {
			return
		}
		o.finishPair(t)
		o.markUnfinishedDrains()
		out.LeftAt = map[string]time.Duration{}
		for server, at := range t.clients.rotation.departures() {
			out.LeftAt[server.String()] = o.offset(at)
		}
		for _, service := range p.Config().Services {
			for _, e := range t.clients.rotation.entriesInto(service.Spec.ServiceKey) {
				out.Effects = append(out.Effects, faults.Effect{At: o.offset(e.at), Service: service.Name, Server: e.addr.String()})
			}
		}
		for _, job := range p.Config().Jobs {
			if job.Tracking != nil {
				out.Jobs = append(out.Jobs, faults.Job{Name: job.Tracking.Name, Next: job.Schedule.Next})
			}
		}
		for _, w := range p.Config().Windows {
			out.Windows = append(out.Windows, faults.Window{Name: w.Name, Next: w.Starts.Next, Duration: w.Duration})
		}
		for _, track := range p.Config().Tracks {
			out.Tracks = appendNew(out.Tracks, track.Server.Name)
		}
	})
}

// work returns the running and pending functions of the most recently loaded policy.
func (t *test) work() []model.Work {
	p := t.lb().policies()[t.policy]
	if p == nil {
		return nil
	}
	return p.Config().Work.List()
}

// registry returns the work of the most recently loaded policy, which must exist.
func (t *test) registry() *work.Registry {
	return t.lb().policies()[t.policy].Config().Work.(*work.Registry)
}

func appendNew[T comparable](list []T, item T) []T {
	if slices.Contains(list, item) {
		return list
	}
	return append(list, item)
}
