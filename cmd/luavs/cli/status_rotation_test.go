package cli

import (
	"fmt"
	"strings"
	"testing"

	"luavs/engine/model"
	"luavs/engine/status"
)

func TestTheStatusCountsManyServersInRotation(t *testing.T) {
	var s status.ServiceStatus
	for i := range 120 {
		addr := fmt.Sprintf("192.168.0.%d:80", i+1)
		s.Servers = append(s.Servers, status.ServerStatus{Addr: addr, State: model.StateUp})
		s.Members = append(s.Members, status.MemberStatus{Addr: addr, Forward: "nat", Weight: 1})
	}
	printed := func(style rotationStyle) string {
		var out strings.Builder
		printRotation(&out, s, style)
		return out.String()
	}
	if got, want := printed(countManyMembers), "  in rotation: 120 servers (--all lists them)\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}

	s.Members[0].Weight, s.Members[1].Weight = 0, 0
	s.Servers[1].State, s.Servers[2].State = model.StateDown, model.StateDown
	s.Members = append(s.Members, status.MemberStatus{Addr: "192.168.1.9:80", Forward: "nat", Weight: 1, Guest: true})
	want := "  in rotation: 119 servers, 1 of them down, including 192.168.1.9:80 nat weight 1 (--all lists them)\n"
	const idle = "  no new clients: 192.168.0.1:80 nat weight 0, 192.168.0.2:80 nat weight 0\n"
	want += idle
	if got := printed(countManyMembers); got != want {
		t.Errorf("got %q, want %q", got, want)
	}

	all := printed(listAllMembers)
	if listed := strings.Count(all, " nat weight "); listed != len(s.Members) {
		t.Errorf("--all lists %d of %d servers", listed, len(s.Members))
	}
	for line := range strings.Lines(strings.TrimSuffix(all, idle)) {
		if !strings.HasPrefix(line, "  in rotation: ") || len(line) > 200 {
			t.Errorf("--all prints %q", line)
		}
	}
}
