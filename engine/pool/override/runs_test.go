package override

import (
	"testing"

	"luavs/engine/model"
)

func TestACrashEndsOnlyTheRunsOfItsOwnDirector(t *testing.T) {
	for kind, want := range map[model.RunKind]struct{ warnings, unfinished int }{
		model.RunPlain:  {warnings: 1},
		model.RunRepair: {unfinished: 1},
		model.RunRoll:   {unfinished: 1},
	} {
		withPair(t, func(a, b *director) {
			a.drain(model.OwnerPolicy)
			a.service.Attribute(Key{web1, AdminStates, model.OwnerPolicy}, nil, model.NewRun("job backup", kind, nil))
			settle(a, b)

			b.restart()
			a.expectLeftBehind(0, 0)
			b.expectLeftBehind(0, 0)
			a.restart()
			a.expectLeftBehind(want.warnings, want.unfinished)

			b.service.End(Key{web1, AdminStates, model.OwnerPolicy}, Author{Owner: operator})
			a.expectLeftBehind(0, 0)
		})
	}
}

func (d *director) expectLeftBehind(wantWarnings, wantUnfinished int) {
	d.Helper()
	d.update()
	unfinished, _ := d.service.SettleRuns()
	warnings := d.service.Warnings()
	if len(warnings) != wantWarnings || len(unfinished) != wantUnfinished {
		d.Errorf("got the warnings %v and the unfinished marks %v, want %d and %d", warnings, unfinished, wantWarnings, wantUnfinished)
	}
}
