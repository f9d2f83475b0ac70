package store

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"luavs/engine/model"
)

// fillStore saves 2,000 services, each with five servers that have one check.
func fillStore(b *testing.B, s *Store) {
	now := time.Now()
	check := model.SavedCheck{
		ID:     `check.http {path="/healthz", every="2s"}`,
		State:  model.StateUp,
		Reason: "status 200",
		At:     now,
	}
	for i := range 2000 {
		service := &model.SavedService{Policy: "/etc/luavs/web.lua", Name: fmt.Sprint("web", i)}
		for n := range 5 {
			ip := netip.AddrFrom4([4]byte{192, 168, byte(i), byte(n)})
			service.Servers = append(service.Servers, model.SavedServer{
				Addr:     netip.AddrPortFrom(ip, 80),
				State:    model.StateUp,
				Health:   model.StateUp,
				Since:    now,
				Reason:   "status 200",
				Serves:   true,
				Weight:   1,
				Declared: 1,
				Checks:   []model.SavedCheck{check},
			})
		}
		s.Save(vip(i), service)
	}
	must(b, s.write())
}

// BenchmarkOpen measures a start with 10,000 saved servers, which reads the file and writes a new one.
func BenchmarkOpen(b *testing.B) {
	dir := b.TempDir()
	s, err := Open(dir, discardLog)
	must(b, err)
	fillStore(b, s)
	s.close()
	size := len(readStateFile(b, dir))

	for b.Loop() {
		s, err := Open(dir, discardLog)
		must(b, err)
		s.close()
	}

	b.ReportMetric(float64(size), "file-bytes")
}

// BenchmarkWrite measures saving one changed service among 2,000.
func BenchmarkWrite(b *testing.B) {
	s, err := Open(b.TempDir(), discardLog)
	must(b, err)
	defer s.close()
	fillStore(b, s)

	for b.Loop() {
		s.Save(vip(7), serviceOf("a.lua"))
		must(b, s.write())
	}
}
