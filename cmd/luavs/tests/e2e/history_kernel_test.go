//go:build kernel

package e2e

import (
	"net/netip"
	"strings"
	"testing"

	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

// tableHistory has every state of the IPVS table since it was created, calculated from the requests to the
// kernel. It misses no state, however short.
type tableHistory struct {
	*ipvstest.Monitor
	t    *testing.T
	read int // moments that news has returned
}

// history starts with the current table.
func (l *lab) history() *tableHistory {
	l.t.Helper()
	return &tableHistory{Monitor: ipvstest.NewMonitor(l.t), t: l.t, read: 1}
}

// news returns the states since the last call.
func (h *tableHistory) news() []ipvstest.Moment {
	h.t.Helper()
	all := h.Moments()
	news := all[h.read:]
	h.read = len(all)
	return news
}

// quiet checks that no program has requested a change since the last call of news.
func (h *tableHistory) quiet(when string) {
	h.t.Helper()
	for _, m := range h.news() {
		h.t.Errorf("%s the kernel was asked to %s", when, m.Request)
	}
}

// sees waits until exactly these servers are in rotation.
func (h *tableHistory) sees(want string) {
	h.t.Helper()
	eventually(h.t, "served by "+want, func() bool {
		all := h.Moments()
		return serving(all[len(all)-1].Table) == want
	})
}

// served checks that a server was in rotation in every state, and returns the number of states.
func (h *tableHistory) served() int {
	h.t.Helper()
	all := h.Moments()
	for n, m := range all {
		if serving(m.Table) == "" {
			h.t.Errorf("moment %d: after the request to %s, no server was in rotation:\n%s", n, m.Request, m.Table)
		}
	}
	return len(all)
}

// serving returns the servers of the virtual server that have a weight, such as "web1 web2".
func serving(t ipvs.Table) string {
	var names []string
	for _, e := range t {
		for _, d := range e.Destinations {
			if e.ServiceKey == vipKey() && d.Weight > 0 {
				names = append(names, hostOf(d.Addr.String()))
			}
		}
	}
	return strings.Join(names, " ")
}

func vipKey() ipvs.ServiceKey { return ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort(vipAddr)) }

// absent is the weight of a server that is not in the table.
const absent = -1

// weightIn returns the weight that a server of the virtual server has in a table.
func weightIn(t ipvs.Table, name string) int {
	for _, e := range t {
		for _, d := range e.Destinations {
			if e.ServiceKey == vipKey() && hostOf(d.Addr.String()) == name {
				return d.Weight
			}
		}
	}
	return absent
}
