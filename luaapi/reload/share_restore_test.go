package reload

import (
	"os"
	"strings"
	"testing"
	"time"

	"luavs/engine/share"
	"luavs/engine/share/etcd"
)

// idleWeb lets hours pass cheaply.
var idleWeb = strings.Replace(uncheckedWeb, "true }", `true, lease = "1m" }`, 1)

func TestShareSurvivesARestoredSnapshot(t *testing.T) {
	for name, duringOutage := range map[string]func(*site){
		"revision goes back":     func(*site) {},
		"revision has caught up": func(s *site) { s.etcd.Advance(10_000) },
		"directors restart": func(s *site) {
			s.etcd.Advance(10_000)
			for _, d := range s.lb {
				d.end()
				d.start()
			}
		},
	} {
		for changes, test := range map[string]struct {
			give func(*site)
			want string
		}{
			"new keys": {func(s *site) { s.lb[0].order("maintenance", 2); s.lb[1].order("add", 7) }, "3 4 5 6 7"},
			"resumed":  {func(s *site) { s.lb[0].order("resume", 1) }, allSix},
		} {
			t.Run(name+"/"+changes, func(t *testing.T) {
				onSite(t, 2, idleWeb, func(s *site) {
					s.lb[0].order("maintenance", 1)
					s.after(10*time.Second, "2 3 4 5 6")
					restore := s.etcd.Snapshot()
					test.give(s)
					s.after(time.Second, test.want)
					s.etcd.Stop(true)
					restore()
					duringOutage(s)
					s.forgetTables()
					s.etcd.Stop(false)
					s.only(3*time.Minute, test.want)
					s.lb[1].says("etcd was restored")
					s.lb[0].end()
					must(s, os.RemoveAll(s.lb[0].dir+"/state"))
					s.lb[0].start()
					s.after(time.Second, test.want)
					s.wantNoWrites()
				})
			})
		}
	}
}

func TestShareADirectorThatWasAwayDoesNotUndoLaterOrders(t *testing.T) {
	for _, loss := range []string{"restored", "emptied"} {
		t.Run(loss, func(t *testing.T) {
			onSite(t, 2, slowlyCheckedWeb, func(s *site) {
				restore := s.etcd.Snapshot()
				s.lb[0].order("maintenance", 1)
				s.lb[0].order("resume", 1)
				s.after(time.Second, allSix)
				s.lb[0].end()
				s.lb[1].order("maintenance", 1)
				time.Sleep(time.Second)
				s.etcd.Cut("1", true)
				restore()
				if loss == "emptied" {
					s.etcd.Empty()
				}
				s.lb[0].start()
				time.Sleep(time.Minute)
				s.forgetTables()
				s.etcd.Cut("1", false)
				s.only(time.Minute, "2 3 4 5 6")
			})
		})
	}
}

func TestShareAResumeCancelsOnlyWhatItHasSeen(t *testing.T) {
	for name, back := range map[string][]string{"resume first": {"0", "1"}, "maintenance first": {"1", "0"}} {
		t.Run(name, func(t *testing.T) {
			onSite(t, 3, uncheckedWeb, func(s *site) {
				s.lb[1].order("maintenance", 1)
				s.lb[1].order("drain", 2)
				s.lb[1].order("drain", 3)
				time.Sleep(time.Second)
				s.etcd.Cut("0", true)
				s.etcd.Cut("1", true)
				time.Sleep(time.Minute)
				for server := 1; server <= 3; server++ {
					s.lb[0].order("resume", server)
				}
				s.lb[1].order("maintenance", 1) // the same again
				s.lb[1].order("maintenance", 2)
				for _, director := range back {
					s.etcd.Cut(director, false)
					time.Sleep(time.Minute)
				}
				s.after(0, "3 4 5 6")
				s.wantNoWrites()
			})
		})
	}
}

func TestShareAResumeOfTheLastReleaseDoesNotCancelALaterMaintenance(t *testing.T) {
	onSite(t, 1, idleWeb, func(s *site) {
		s.lb[0].end()
		others, err := s.etcd.Dialer("others")(s.Context(), share.Connection{})
		must(s, err)
		const key = "orders/tcp%2010.0.0.1:80/10.1.0.1:80/mark"
		for _, w := range []etcd.Write{
			{Key: key, Value: []byte(`{"value":{"do":"","by":"maria on old"},"by":"old"}`)},
			{Key: key + "/operator", Value: []byte(`{"value":{"do":"maintenance","by":"maria on new"},"by":"new"}`)},
		} {
			_, _, err := others.Write(s.Context(), []etcd.Write{w})
			must(s, err)
		}
		s.lb[0].start()
		s.after(time.Minute, "2 3 4 5 6")
	})
}

func TestShareKeepsOrdersThatOnlyOneDirectorDiscardedDuringAnOutage(t *testing.T) {
	onSite(t, 2, uncheckedWeb, func(s *site) {
		s.lb[0].order("maintenance", 1)
		time.Sleep(time.Second)
		s.etcd.Cut("0", true)
		s.etcd.Cut("1", true)
		s.lb[0].load(strings.Replace(uncheckedWeb, `real_server "10.1.0.1:80",`, "", 1))
		time.Sleep(time.Minute)
		s.lb[0].load(uncheckedWeb)
		time.Sleep(time.Minute)
		s.etcd.Cut("0", false)
		time.Sleep(5 * time.Second)
		s.etcd.Cut("1", false)
		s.after(time.Minute, "2 3 4 5 6")
	})
}
