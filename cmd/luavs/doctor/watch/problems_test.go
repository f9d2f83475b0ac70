package watch

import (
	"errors"
	"iter"
	"testing"

	"luavs/engine/model/problem"
	"luavs/ipvs"
)

type unreadableTable struct{ *director }

func (unreadableTable) Connections(ipvs.ConnectionFilter) iter.Seq2[ipvs.Connection, error] {
	return func(yield func(ipvs.Connection, error) bool) {
		yield(ipvs.Connection{}, errors.New("permission denied"))
	}
}

func TestAnUnreadableConnectionTableIsAProblem(t *testing.T) {
	d := newDirector(t, ipvs.NAT)
	d.watcher.options.Table = unreadableTable{d}
	d.receive(1, stuck)
	d.pass(interval)
	if got := d.watcher.Problems(); len(got) != 1 || got[0].Name != problem.DiagnosisFailed {
		t.Errorf("the problems are %+v", got)
	}
	d.watcher.options.Table = d
	d.pass(interval)
	if got := d.watcher.Problems(); len(got) > 0 {
		t.Errorf("with a readable table, the problems are %+v", got)
	}
}
