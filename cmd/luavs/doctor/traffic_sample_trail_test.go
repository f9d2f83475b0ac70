package doctor

import (
	"net/netip"
	"testing"
	"time"
)

func TestWhichHalfOpenConnectionsCountAsRetried(t *testing.T) {
	server := netip.MustParseAddr("192.168.0.1")
	sampleOf := func(now int64, idleSeconds []int64) *Sample {
		s := &Sample{attempts: map[netip.Addr][]attempt{}, readAt: time.Unix(now, 0)}
		for port, idle := range idleSeconds {
			a := attempt{client: client, clientPort: uint16(port), halfOpen: true, lastPacket: time.Unix(now-idle, 0)}
			s.attempts[server] = append(s.attempts[server], a)
		}
		return s
	}
	for _, c := range []struct {
		name          string
		first, second []int64 // The connections have been idle for so many seconds, in two samples 10 seconds apart.
		want          int
	}{
		{"half-open checks", []int64{1, 3, 5}, []int64{11, 12, 16}, 0},
		{"a waiting client", []int64{0, 1, 9, 20}, []int64{7, 9, 19, 30}, 2},
		{"the kernel is late in removing an entry", []int64{53}, []int64{60}, 0},
	} {
		first, second := sampleOf(100, c.first), sampleOf(110, c.second)

		trail{}.complete(first).complete(second)

		got := 0
		for _, a := range second.attempts[server] {
			if a.retried {
				got++
			}
		}
		if got != c.want {
			t.Errorf("%s: got %d, want %d", c.name, got, c.want)
		}
	}
}
