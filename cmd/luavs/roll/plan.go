package roll

import (
	"cmp"
	"fmt"
	"slices"

	"luavs/engine/model"
	"luavs/engine/model/history"
)

// plan notes which servers the roll is for, and returns an error if it must not begin.
func (r *roll) plan(snap snapshot) error {
	var available, keptOut []target
	r.rules.Preview(
		func(batch [][]history.Subject) { available = append(available, snap.targets(batch...)...) },
		func(machine []history.Subject, _ model.Owner) { keptOut = append(keptOut, snap.targets(machine)...) },
	)
	r.planned = len(available) + len(keptOut)
	for _, s := range serversOf(slices.Concat(available, keptOut)) {
		r.touched[s.Service.Service] = true
	}
	return cmp.Or(r.checkMayContinue(snap), snap.checkNoneLost(), r.checkSelection(available, keptOut))
}

// checkSelection returns an error unless some servers can be updated safely.
func (r *roll) checkSelection(available, keptOut []target) error {
	unchecked := slices.DeleteFunc(slices.Clone(available), func(t target) bool { return len(t.Checks) > 0 })
	switch {
	case r.planned == 0:
		return fmt.Errorf("%s has no servers, or none with the given tags", r.Service)
	case len(available) == 0:
		return fmt.Errorf("no server can be updated, because others keep them out of rotation: %s; see luavs status",
			namesOf(keptOut))
	case len(unchecked) > 0 && !r.Unchecked:
		return fmt.Errorf("no health check would detect a broken release on %s; "+
			"add a check, or pass --unchecked if the command verifies the server", namesOf(unchecked))
	}
	return nil
}

// describe prints what the roll would do.
func (r *roll) describe(snap snapshot) {
	r.rules.Preview(func(batch [][]history.Subject) { r.describeBatch(snap, snap.targets(batch...)) }, r.skip)
	r.printf("dry run: nothing was changed; each drain would have to keep %s of the %d servers in rotation",
		r.rules.KeepOf(snap.service.Service), len(snap.service.Servers))
}

func (r *roll) describeBatch(snap snapshot, batch []target) {
	r.printf("would update %s", namesOf(batch))
	for _, t := range batch {
		for _, s := range t.elsewhere {
			r.printf("  and drain %s in %s", s.Addr, s.Service.Name)
		}
		if t.hasPrimary(snap) {
			r.printf("  WARNING %v is a primary, and would be updated in place unless the command switches over "+
				"when LUAVS_SERVER_PRIMARY is true", t)
		}
	}
}
