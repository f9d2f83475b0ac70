//go:build kernel

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"luavs/engine/model"
)

// killServer is the state that an uninterrupted daemon would have of a web server.
type killServer struct {
	name     string
	runs     bool
	weight   int
	mark     *killMark  // nil: it does not drain
	visitors []*visitor // with a connection to it
	touched  bool       // there was an event since the table was last as it should be
}

// killMark has the earliest and the latest time at which the connections of a drain may be cut off.
type killMark struct{ from, to time.Time }

// dismiss closes the connections to the server.
func (s *killServer) dismiss() {
	for _, v := range s.visitors {
		v.leave()
	}
	s.visitors = nil
}

// line returns the final weight of the server in the table.
func (s *killServer) line() int {
	switch {
	case s.runs && s.mark == nil:
		return s.weight
	case len(s.visitors) > 0:
		return 0
	}
	return absent
}

// state returns its final state in the status.
func (s *killServer) state() model.State {
	switch {
	case s.mark != nil:
		return model.StateDraining
	case s.runs:
		return model.StateUp
	}
	return model.StateDown
}

// converges waits until the kernel and the status are as they should be.
func (k *killings) converges() {
	k.t.Helper()
	want := k.wants() + k.knows()
	got := ""
	defer func() {
		if k.t.Failed() {
			k.t.Logf("%s:\ngot\n%s\nwant\n%s\n%s", k.did, got, want, k.l.sh("ipvsadm -Ln"))
		}
	}()
	eventually(k.t, "all is as after an uninterrupted run", func() bool {
		got = sortedLines(k.l.sh("ipvsadm -Sn")) + k.says()
		return got == want
	})
	k.nothingElseHappened()
	k.deadlinesHold()
	k.visitorsStay()
	for _, s := range k.servers {
		s.touched = false
	}
}

// wants returns the desired table, sorted, as ipvsadm -Sn prints it.
func (k *killings) wants() string {
	text := "-A -t 10.10.31.100:80 -s wrr\n"
	for _, s := range k.servers {
		if weight := s.line(); weight != absent {
			text += fmt.Sprintf("-a -t 10.10.31.100:80 -r 192.168.31.%s:80 -m -w %d\n", web[s.name], weight)
		}
	}
	if k.other {
		text += "-A -t 10.10.31.100:81 -s wlc\n-a -t 10.10.31.100:81 -r 192.168.31.101:81 -m -w 1\n"
	}
	return sortedLines(text)
}

// knows returns the desired status of the servers. The servers that joined do not respond.
func (k *killings) knows() string {
	var text strings.Builder
	for n, s := range k.servers {
		origin := ""
		if n == 2 {
			origin = model.OriginAdded
		}
		fmt.Fprintf(&text, "192.168.31.%s:80 %v %s\n", web[s.name], s.state(), origin)
	}
	for n := range k.joined {
		fmt.Fprintf(&text, "192.168.31.103:%d down added\n", 8001+n)
	}
	return text.String()
}

// says returns the actual status of the servers.
func (k *killings) says() string {
	var text strings.Builder
	service, _ := k.status()
	for _, s := range service.Servers {
		fmt.Fprintf(&text, "%s %v %s\n", s.Addr, s.State, s.Origin)
	}
	return text.String()
}

// nothingElseHappened checks that servers without an event kept their weight in every state since the
// table was last as it should be.
func (k *killings) nothingElseHappened() {
	k.t.Helper()
	for _, m := range k.h.news() {
		for _, s := range k.servers {
			if now := weightIn(m.Table, s.name); !s.touched && now != s.line() {
				k.t.Errorf("%s: after the request to %s, %s had weight %d instead of %d, without an event (%d: not in the table)",
					k.did, m.Request, s.name, now, s.line(), absent)
			}
		}
	}
}

// deadlinesHold checks that drains last as long as ordered.
func (k *killings) deadlinesHold() {
	k.t.Helper()
	service, _ := k.status()
	for _, s := range k.servers {
		if s.mark == nil {
			continue
		}
		for _, srv := range service.Servers {
			if hostOf(srv.Addr) == s.name && (srv.AdminState == nil || srv.AdminState.Until.Before(s.mark.from) || srv.AdminState.Until.After(s.mark.to)) {
				k.t.Errorf("%s: %s drains as %+v says, and was told to until between %v and %v", k.did, s.name, srv.AdminState, s.mark.from, s.mark.to)
			}
		}
		for _, d := range service.Draining {
			if hostOf(d.Addr) == s.name && (d.Until.Before(s.mark.from) || d.Until.After(s.mark.to)) {
				k.t.Errorf("%s: the connections of %s are cut off at %v, and were to be between %v and %v", k.did, s.name, d.Until, s.mark.from, s.mark.to)
			}
		}
	}
}

// sortedLines sorts the lines of a text.
func sortedLines(text string) string {
	lines := slices.Sorted(strings.Lines(text))
	return strings.Join(lines, "")
}
