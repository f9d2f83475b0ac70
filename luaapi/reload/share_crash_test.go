package reload

import (
	"fmt"
	"testing"
	"time"
)

func (d *director) misses(want string) {
	d.Helper()
	time.Sleep(30 * time.Second)
	if got := fmt.Sprint(d.group.Status().Missing); got != want {
		d.Fatalf("director %s misses %s, want %s", d.name, got, want)
	}
}

func TestShareReportsACrashButNoCleanStop(t *testing.T) {
	onSite(t, 3, uncheckedWeb, func(s *site) {
		s.lb[1].end()
		s.lb[0].misses("[]")
		s.lb[2].kill()
		s.lb[0].misses("[2]")
		s.lb[1].start()
		s.lb[1].misses("[2]") // although it was away
		if s.lb[1].group.ForgetDirector("0") || !s.lb[1].group.ForgetDirector("2") {
			t.Error("only a missing director can be forgotten")
		}
		s.lb[0].misses("[]")
		s.wantNoWrites()
	})
}
