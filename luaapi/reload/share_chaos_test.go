//go:build !race || extended

package reload

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/checks/servertest"
	"luavs/engine"
)

var shareSeeds = flag.Uint64("share-seeds", 4, "seeds of the chaos tests, with those of the extended test")

// regularShareSeeds is how many seeds of TestShareChaos make test runs.
const regularShareSeeds = 2

// Whatever happens in whatever order, server 6 stays, which has no order and never fails. Afterwards all
// directors have one table, and rest.
func TestShareChaos(t *testing.T) { runShareChaos(t, 0, regularShareSeeds) }

func TestExtendedShareChaosWithMoreSeeds(t *testing.T) {
	servertest.Extended(t)
	runShareChaos(t, regularShareSeeds, *shareSeeds)
}

// runShareChaos disturbs a site once for each seed from first up to, but not including, end.
func runShareChaos(t *testing.T, first, end uint64) {
	for seed := first; seed < end; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			onSite(t, 5, sharedWeb, func(s *site) {
				r := rand.New(rand.NewPCG(seed, 0))
				for range 150 {
					s.lb[r.IntN(len(s.lb))].disturb(r)
					time.Sleep(time.Millisecond << r.IntN(14))
				}
				s.etcd.Stop(false)
				for _, d := range s.lb {
					s.etcd.Cut(d.name, false)
					d.load(sharedWeb)
					if d.stop == nil {
						d.start()
					}
				}
				time.Sleep(30 * time.Second)
				s.wantNoWrites()
				s.after(0, s.lb[0].table())
				for _, d := range s.lb {
					d.says("Undecided:0")
				}
				for _, d := range s.lb {
					d.end()
					if slices.ContainsFunc(d.tables, func(table string) bool { return !strings.Contains(table, "6") }) {
						t.Errorf("director %s has had %q", d.name, d.tables)
					}
				}
			})
		})
	}
}

func (d *director) disturb(r *rand.Rand) {
	pick := func(words ...string) string { return words[r.IntN(len(words))] }
	do, server := pick("drain", "maintenance", "resume", "resume", "weight", "add", "remove", "kill", "end", "cut", "etcd", "load", "answer"), pick("1", "2", "3", "7")
	d.Log(time.Now(), d.name, do, server)
	switch {
	case d.stop == nil:
		d.start()
	case do == "kill":
		d.kill()
	case do == "end":
		d.end()
	case do == "cut":
		d.etcd.Cut(d.name, r.IntN(2) == 0)
	case do == "etcd" && server == "7":
		d.etcd.Empty()
	case do == "etcd":
		d.etcd.Stop(server == "1")
	case do == "load":
		d.load(strings.Replace(sharedWeb, `real_server "10.1.0.`+server+`:80",`, "", 1))
	case do == "answer":
		d.answer("*:"+pick(server, "[3-5]"), pick("", "", "timeout", "refused", "2"))
	default:
		o := engine.Order{Do: do, Server: "10.1.0." + server}
		if do == "weight" || do == "add" {
			o.Weight = new(r.IntN(4))
		}
		d.set.engine.Order(d.Context(), o) // many do not apply
	}
}
