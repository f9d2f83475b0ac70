package override

import (
	"testing"

	"luavs/engine/model"
)

func (d *director) close() {
	d.put(AllServers, model.Override{Do: DoMaintenance, Owner: model.OwnerClosure})
}

func TestAClosureAppliesWhateverServersADirectorHas(t *testing.T) {
	withPair(t, func(a, b *director) {
		a.close()
		b.declare("")
		b.restart()
		expectCommands("maintenance by closure", a, b)

		if got := b.service.AdminStates(web9, nil).InEffect().Owner; got != model.OwnerClosure {
			t.Errorf("a new server is kept out by %q", got)
		}
	})
}
