package discovery

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"luavs/engine/config"
	"luavs/engine/control"
	"luavs/engine/model"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// brief formats members as "192.168.0.1:80*1 192.168.0.2:80*3(web2)/drain", each followed by its tags.
func brief(members []model.DynamicServer) string {
	var all []string
	for _, m := range members {
		text := fmt.Sprintf("%v*%d", m.Addr, m.Weight)
		if m.Name != "" {
			text += "(" + m.Name + ")"
		}
		if m.AdminState != "" {
			text += "/" + string(m.AdminState)
		}
		all = append(all, text+string(m.Tags))
	}
	return strings.Join(all, " ")
}

// compare compares a result with want. If want begins with "! ", the rest must be a part of the error instead.
func compare(t *testing.T, got string, err error, want string) {
	t.Helper()
	if part, wantsError := strings.CutPrefix(want, "! "); wantsError {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("got %v, want an error with %q", err, part)
		}
		return
	}
	if err != nil || got != want {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}

// listed calls a source, and passes its members to [compare] in the format of [brief].
func listed(t *testing.T, s model.Source, want string) model.Listing {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	listing, err := s.List(ctx)
	compare(t, brief(listing.Members), err, want)
	return listing
}

// skipped checks that a list has skipped one entry for each text, with that text in its reason.
func skipped(t *testing.T, listing model.Listing, want ...string) {
	t.Helper()
	if !slices.EqualFunc(listing.Skipped, want, strings.Contains) {
		t.Errorf("skipped %q, want %q", listing.Skipped, want)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func write(t *testing.T, path, text string) {
	t.Helper()
	must(t, os.WriteFile(path, []byte(text), 0o644))
}

// runService runs an engine with one service until the test ends. The engine polls its source only once an hour.
func runService(t *testing.T, source model.Source) *ipvs.Memory {
	t.Helper()
	kernel := ipvs.NewMemory()
	e := control.New(control.Options{Kernel: kernel, Log: slog.New(slog.DiscardHandler)})
	var running sync.WaitGroup
	running.Go(func() { e.Run(t.Context()) })
	t.Cleanup(running.Wait)

	key := ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("10.0.0.1:80"))
	service := model.Service{
		Name:    "web",
		Spec:    ipvs.Service{ServiceKey: key, Scheduler: "wlc"},
		Sources: []model.Discovery{{ID: "file", Source: source, Every: time.Hour, Timeout: time.Minute}},
	}
	must(t, e.Load(t.Context(), config.Config{Name: "web.lua", Services: []model.Service{service}}))
	return kernel
}

func awaitServer(t *testing.T, kernel *ipvs.Memory, when, server string) {
	t.Helper()
	servertest.Await(t, func() error {
		table := kernel.String()
		return servertest.Want(strings.Contains(table, "-r "+server+" "), "%s: want %s in:\n%s", when, server, table)
	})
}
