package vrrp

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/journal"
	"luavs/ipvs"
)

type forgetful struct{}

func (forgetful) Keep(string, any)          {}
func (forgetful) Recall() map[string][]byte { return nil }

func TestAWrongSyncInterfaceLeavesTheDaemonsAndNoWorkerIsNoBackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		kernel := ipvs.NewMemory()
		kernel.SetInterfaces("eth1")
		s := NewSet(Options{Log: slog.New(slog.DiscardHandler), Journal: &journal.Journal{}, Keeper: forgetful{}, Kernel: kernel,
			Health: func(context.Context, string) (Health, error) { return Health{}, nil }})
		defer s.Declare(nil)
		go s.keepSyncing(t.Context())
		for _, name := range []string{"eth1", "eht1"} {
			s.Declare([]Spec{{Name: "web", ID: 7, Sync: name}})
			time.Sleep(time.Minute + time.Millisecond)
		}
		if all, _ := kernel.Daemons(); len(all) != 2 || all[0].Interface != "eth1" {
			t.Errorf("daemons %v, want both on eth1", all)
		}
		if got := s.Status()[0]; len(got.Problems) != 1 || !got.Uncertain {
			t.Errorf("status %#v, want one problem and an uncertain state", got)
		}
	})
}
