package roll

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model/problem"
)

// slowJob takes ten minutes for each server, which passes its checks meanwhile.
const slowJob = `
cron("0 3 1 12 *", { name = "update" }, roll { service = pool, timeout = "3m", function(rs) update(number(rs)) sleep "10m" end })`

var interruptions = map[string]func(*director){
	"a reload": (*director).reload,
	"a restart": func(d *director) {
		d.stop()
		d.start()
	},
	"a reload that deletes the job": func(d *director) {
		d.world.policy = strings.Replace(d.world.policy, slowJob, "", 1)
		d.reload()
	},
}

// beginSlowJob returns a minute after the job has begun.
func (w *world) beginSlowJob() *director {
	d := w.directors[0]
	go d.runJob("update")
	time.Sleep(time.Minute)
	return d
}

// expectOut compares the servers that are drained with want. Those with the problem roll-stopped are "stopped".
func (w *world) expectOut(when, want string) {
	w.Helper()
	all, err := w.directors[0].Status(w.Context())
	if err != nil {
		w.Fatal(err)
	}
	var words []string
	pool := all.Policies[0].Services[0]
	for _, s := range pool.Servers {
		if s.AdminState != nil {
			words = append(words, s.Name)
		}
	}
	for _, p := range pool.Reported {
		if p.Name == problem.RollStopped {
			words = append(words, "stopped")
		}
	}
	if got := strings.Join(words, " "); got != want {
		w.Errorf("%s: got %q out of rotation, want %q", when, got, want)
	}
}

func TestAnInterruptedUpdateKeepsItsServerOutForTheTimeout(t *testing.T) {
	for name, interrupt := range interruptions {
		for origin, pool := range map[string]string{"declared": declared, "discovered": discovered} {
			t.Run(name+"/"+origin, func(t *testing.T) {
				inWorld(t, 1, pool+slowJob, func(w *world) {
					d := w.beginSlowJob()
					w.expectOut("during the update", "m1")

					interrupt(d)
					time.Sleep(time.Minute)
					// The second interruption neither ends nor extends the drain.
					interrupt(d)
					time.Sleep(rollTimeout - time.Minute - time.Second)
					w.expectOut("just before the timeout", "m1 stopped")

					time.Sleep(2 * time.Second)
					w.expectOut("after the timeout", "")
				})
			})
		}
	}
}

// expectServing compares the machines that have a weight in the kernel with want.
func (w *world) expectServing(when, want string) {
	w.Helper()
	table, err := w.directors[0].kernel.Table()
	if err != nil {
		w.Fatal(err)
	}
	var serving []int
	for _, d := range table[0].Destinations {
		if d.Weight > 0 {
			serving = append(serving, numberOf(d.Addr.String()))
		}
	}
	slices.Sort(serving)
	if got := strings.Trim(fmt.Sprint(serving), "[]"); got != want {
		w.Errorf("%s: got %q in rotation, want %q", when, got, want)
	}
}

// setAll changes the condition of machines, and waits until the director has noticed.
func (w *world) setAll(c condition, machines ...int) {
	for _, n := range machines {
		w.set(n, c)
	}
	time.Sleep(20 * time.Second)
}

func TestAnInterruptedUpdateKeepsItsServerOutOnlyWhileOthersServe(t *testing.T) {
	withPolicy := func(code string) string {
		return strings.Replace(declared, "server(1)", "policy = "+code+", server(1)", 1)
	}
	needsTwo := withPolicy("function(vs) return #vs:up() >= 2 and vs:up() or {} end")
	reload, restart := interruptions["a reload"], interruptions["a restart"]
	cancel := func(d *director) {
		e, _ := d.parts()
		if _, err := e.CancelWork(d.world.Context(), request.Job{Name: "update"}); err != nil {
			d.world.Fatal(err)
		}
	}
	reloadAndDrain := func(d *director) {
		d.reload()
		d.mustCommand(request.Command{Do: "drain", Server: "m1"})
	}
	for name, tt := range map[string]struct {
		pool         string
		interrupt    func(*director)
		dead         []int
		serving, out string
	}{
		"after a reload":         {declared, reload, []int{2, 3, 4}, "1", "stopped"},
		"after a restart":        {discovered, restart, []int{2, 3, 4}, "1", "stopped"},
		"with a policy function": {withPolicy("policy.standard {}"), reload, []int{2, 3, 4}, "1", "stopped"},
		"the quorum needs it":    {needsTwo, reload, []int{3, 4}, "1 2", "stopped"},
		"another serves":         {declared, reload, []int{3, 4}, "2", "m1 stopped"},
		"it is dead too":         {declared, reload, []int{1, 2, 3, 4}, "", "m1 stopped"},
		"the job was cancelled":  {declared, cancel, []int{2, 3, 4}, "", "m1 stopped"},
		"an operator drains it":  {declared, reloadAndDrain, []int{2, 3, 4}, "", "m1 stopped"},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 1, tt.pool+slowJob, func(w *world) {
				d := w.beginSlowJob()
				tt.interrupt(d)

				w.setAll(crashed, tt.dead...)
				w.expectServing("during the outage", tt.serving)
				w.expectOut("during the outage", tt.out)

				w.setAll(healthy, tt.dead...)
				w.expectServing("afterwards", "2 3 4")
				w.expectOut("afterwards", "m1 stopped")
			})
		})
	}
}

func TestARestartFindsThatOnlyTheInterruptedServerIsLeft(t *testing.T) {
	inWorld(t, 1, declared+slowJob, func(w *world) {
		d := w.beginSlowJob()
		w.setAll(crashed, 2, 3, 4)

		d.stop()
		d.start()
		time.Sleep(5 * time.Second)

		w.expectServing("after the first results", "1")
	})
}

func TestALastResortOutlastsInterruptionsAndCanBeResumed(t *testing.T) {
	for name, interrupt := range interruptions {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 1, declared+slowJob, func(w *world) {
				d := w.beginSlowJob()
				d.reload()
				w.setAll(crashed, 2, 3, 4)

				interrupt(d)
				time.Sleep(time.Second)
				w.expectServing("after the interruption", "1")

				d.mustCommand(request.Command{Do: "resume", Server: "m1"})
				w.expectOut("after the resume", "")
			})
		})
	}
}

func TestAnInterruptedDrainEndsImmediately(t *testing.T) {
	for name, interrupt := range interruptions {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 1, declared+slowJob, func(w *world) {
				w.connect(1)
				d := w.beginSlowJob()
				w.expectOut("during the drain", "m1")

				interrupt(d)
				time.Sleep(time.Second)

				w.expectOut("afterwards", "")
			})
		})
	}
}

func TestTheNextRunRepeatsAnInterruptedUpdateAfterItsTimeout(t *testing.T) {
	inWorld(t, 1, declared+slowJob, func(w *world) {
		d := w.beginSlowJob()
		time.Sleep(10 * time.Minute)
		d.reload()
		time.Sleep(time.Second)

		w.beginSlowJob()
		w.expectOut("within the timeout", "m2 stopped")
		time.Sleep(rollTimeout)

		w.expectRoll(nil, "1 2 2", "")
		w.expectOut("after the timeout", "m2")
	})
}

// Unlike a reload, a cancellation sets no expiry, so the drain of the retry has the same times as the one that it finds.
func TestTheRetryOfACancelledUpdateEndsTheProblem(t *testing.T) {
	inWorld(t, 1, declared+slowJob, func(w *world) {
		e, _ := w.beginSlowJob().parts()
		if _, err := e.CancelWork(w.Context(), request.Job{Name: "update"}); err != nil {
			w.Fatal(err)
		}
		time.Sleep(2 * rollTimeout)
		w.expectOut("after the cancellation", "m1 stopped")

		w.beginSlowJob()

		w.expectRoll(nil, "1 1", "")
		w.expectOut("during the retry", "m1")
	})
}
