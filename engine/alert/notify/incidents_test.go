//go:build !race && !mutate

package notify

import (
	"context"
	"fmt"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model/problem"
	"luavs/internal/testkit/servertest"
)

// A step is one thing that happens in a history. In a pair, both directors reload, and the master restarts.
type step string

const (
	toggles    step = "the problem begins or ends"
	reloads    step = "reload"
	restarts   step = "restart"
	failsOver  step = "failover"
	masterDies step = "the master dies"

	responds   step = "the receiver responds"
	isSlow     step = "the receiver takes messages, and responds late"
	hangs      step = "the receiver takes messages, and hangs"
	refuses    step = "the receiver refuses messages"
	takesFails step = "the receiver takes messages, and then fails"
)

const (
	// A message leaves within the step that causes it. A slow one is still on its way during the next step.
	stepTime     = 16 * time.Second
	slowResponse = 28 * time.Second

	historyLength = 3
	quietTime     = 2 * time.Minute
	pagerFields   = "batch = 1, pause = 0"
)

var (
	receiverFaults = []step{isSlow, hangs, refuses, takesFails}
	commonSteps    = []step{toggles, reloads, restarts, responds}
	pairSteps      = slices.Concat(commonSteps, []step{failsOver, masterDies})
)

// Once things are quiet, the receiver's open incidents are LuaVS's open problems. A duplicate is allowed, a loss is not.
func TestTheReceiversIncidentsAreTheOpenProblems(t *testing.T) {
	servertest.Slow(t)
	t.Run("alone", func(t *testing.T) {
		playAll(t, withUnshared(1), receiverFaults, slices.Concat(commonSteps, receiverFaults))
	})
	t.Run("pair", func(t *testing.T) { playAll(t, withUnshared(2), receiverFaults, pairSteps) })
	t.Run("pair with share", func(t *testing.T) {
		// The gossip makes each history expensive, so the other steps are left to the extended test.
		playAll(t, withSharingPair, []step{hangs, takesFails}, []step{toggles, failsOver, masterDies})
	})
}

func TestExtendedIncidentsOfAPairWithShare(t *testing.T) {
	servertest.Extended(t)
	playAll(t, withSharingPair, receiverFaults, pairSteps)
}

// playAll plays every history with a critical problem and with a warning.
func playAll(t *testing.T, withRigs func(*testing.T, func([]*rig)), faults, steps []step) {
	var histories [][]step
	for _, fault := range faults {
		// The fault of the receiver begins before or after the first report of the problem.
		histories = append(histories, continuations([]step{fault, toggles}, steps, historyLength-1)...)
		histories = append(histories, continuations([]step{toggles, fault}, steps, historyLength)...)
	}
	problems := []problem.Problem{serviceDown("shop"), serverDown("shop", 1)}
	for _, history := range histories {
		for _, problem := range problems {
			t.Run(fmt.Sprintf("%s %q", problem.Name, history), func(t *testing.T) {
				servertest.Sampled(t)
				var err error
				withRigs(t, func(rigs []*rig) { err = playHistory(rigs, problem, history) })
				if err != nil {
					t.Error(err)
				}
			})
		}
	}
}

// continuations returns all histories that add so many steps to a start. No director is left for a second death.
func continuations(start, steps []step, count int) (all [][]step) {
	if count == 0 {
		return [][]step{start}
	}
	for _, next := range steps {
		needsBackup := next == failsOver || next == masterDies
		if !needsBackup || !slices.Contains(start, masterDies) {
			all = append(all, continuations(append(slices.Clip(start), next), steps, count-1)...)
		}
	}
	return all
}

func withUnshared(count int) func(*testing.T, func([]*rig)) {
	return func(t *testing.T, test func([]*rig)) {
		synctest.Test(t, func(t *testing.T) {
			var rigs []*rig
			for range count {
				rigs = append(rigs, newRig(t))
			}
			test(rigs)
		})
	}
}

func withSharingPair(t *testing.T, test func([]*rig)) {
	withPeers(t, 2, pagerFields, func(s *site) { test(s.lb) })
}

// A pager keeps an incident for each alert key.
type pager struct {
	mu        sync.Mutex
	behaviour step
	incidents map[string]bool
	timeline  []string
}

// take handles a message, and returns the response with its delay.
func (p *pager) take(m Notification) (time.Duration, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.behaviour == refuses {
		return 0, &statusError{status: http.StatusTooManyRequests}
	}
	p.timeline = append(p.timeline, fmt.Sprintf("%s   got %s", time.Now().Format(time.TimeOnly), m.Subject))
	p.incidents[m.Key] = true
	if m.Kind == kindResolved {
		delete(p.incidents, m.Key)
	}
	switch p.behaviour {
	case isSlow:
		return slowResponse, nil
	case hangs:
		return time.Hour, nil
	case takesFails:
		return 0, &statusError{status: http.StatusGatewayTimeout}
	}
	return 0, nil
}

// A process runs the versions of a notifier in the background, as a daemon does.
type process struct {
	*rig
	pager    *pager
	killed   chan struct{}
	retire   context.CancelFunc
	versions sync.WaitGroup
}

func (p *process) boot() {
	p.killed = make(chan struct{})
	p.load(pagerFields)
	p.runVersion()
}

func (p *process) replaceVersion() {
	p.retire()
	p.hotReload()
	p.runVersion()
}

func (p *process) runVersion() {
	ctx, cancel := context.WithCancel(p.t.Context())
	n := p.notifier
	p.retire, n.sendToReceiver = cancel, p.send
	p.versions.Go(func() {
		for ctx.Err() == nil {
			n.Run(ctx)
			select {
			case <-ctx.Done():
			case <-time.After(n.Interval()):
			}
		}
	})
}

func (p *process) send(ctx context.Context, m Notification) error {
	delay, err := p.pager.take(m)
	select {
	case <-time.After(delay):
	case <-ctx.Done():
		return ctx.Err()
	case <-p.killed:
		// A process that has ended records nothing more.
		runtime.Goexit()
	}
	return err
}

func (p *process) kill() {
	p.retire()
	close(p.killed)
	p.versions.Wait()
}

// playHistory returns an error with the timeline if the receiver is wrong in the end.
func playHistory(rigs []*rig, want problem.Problem, history []step) error {
	receiver := &pager{incidents: map[string]bool{}}
	var alive []*process // The master comes first.
	for _, r := range rigs {
		alive = append(alive, &process{rig: r, pager: receiver})
	}
	elect := func() {
		if len(rigs) > 1 {
			alive[len(alive)-1].become(asBackup)
			alive[0].become(asMaster)
		}
	}
	elect()
	for _, p := range alive {
		p.boot()
	}

	var open []problem.Problem
	for _, next := range append(slices.Clip(history), responds) {
		time.Sleep(stepTime)
		synctest.Wait()
		receiver.timeline = append(receiver.timeline, fmt.Sprint(time.Now().Format(time.TimeOnly), " ", next))
		switch next {
		case toggles:
			want.Since = time.Now()
			open = slices.Repeat([]problem.Problem{want}, 1-len(open))
			for _, p := range alive {
				p.setOpen(open...)
			}
		case reloads:
			for _, p := range alive {
				p.replaceVersion()
			}
		case restarts:
			alive[0].kill()
			alive[0].boot()
		case failsOver:
			slices.Reverse(alive)
			elect()
		case masterDies:
			alive[0].kill()
			alive = alive[1:]
			elect()
		default:
			receiver.behaviour = next
		}
	}
	time.Sleep(quietTime)
	for _, p := range alive {
		p.kill()
	}
	if len(receiver.incidents) == len(open) {
		return nil
	}
	return fmt.Errorf("%s: got %d open incidents, want %d, after %q\n%s",
		want.Severity, len(receiver.incidents), len(open), history, strings.Join(receiver.timeline, "\n"))
}
