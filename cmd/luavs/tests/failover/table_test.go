package failover

import (
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"luavs/internal/testkit/servertest"
)

type cell struct {
	layout layout
	fault  fault
}

// A cellName has the names of a layout and a fault.
type cellName struct{ layout, fault string }

func (c cell) name() cellName { return cellName{c.layout.name, c.fault.name} }

// allCells gives each layout the faults of the things that it has.
func allCells() []cell {
	hasA := func(l layout) bool { return l.has(farmA) }
	hasB := func(l layout) bool { return l.has(farmB) }
	watches := func(l layout) bool { return l.watched != "" }
	hasBOrWatches := func(l layout) bool { return hasB(l) || watches(l) }
	failsOpen := func(l layout) bool { return l.has(failOpen) }

	open := slices.Concat(simpleLayouts, siteLayouts, monitorLayouts, recipeLayouts[1:])
	return slices.Concat(
		combine(faultsOfA, open, hasA),
		combine(faultsOfB, open, hasB),
		combine(faultsOfAAndB, open, hasA, hasB),
		combine(faultsOfAAndAnother, open, hasA, hasBOrWatches),
		combine(faultsOfWatched, open, watches),
		combine(faultsOfAAndWatched, open, hasA, watches),
		combine(faultsOfUplink, silentUplinkLayouts),
		combine(faultsOfFailOpen, open, failsOpen),
		combine(commandsForA, simpleLayouts),
		combine(commandsBesideB, simpleLayouts, hasB),
		combine(commonFaults, recipeLayouts),
		combine(commonFaults, named(open, "web and db", "web and db, prefer", "slow web and db")),

		combine(closures(both), unsharedLayouts),
		combine(closures(lb1), sharedLayouts),
		combine(sharedClosures, sharedLayouts),
		combine(closuresBesideHAProxy, sharedHAProxyLayouts),
		combine(faultsOfDatabase, databaseLayouts),
		combine(faultsOfFlag, flagLayouts),
		singleClosures,
	)
}

func named(all []layout, names ...string) []layout {
	return slices.DeleteFunc(slices.Clone(all), func(l layout) bool { return !slices.Contains(names, l.name) })
}

// combine returns a cell for each fault and each layout that meets all requirements.
func combine(faults []fault, layouts []layout, requirements ...func(layout) bool) (cells []cell) {
	for _, l := range layouts {
		isUnmet := func(isMetBy func(layout) bool) bool { return !isMetBy(l) }
		if slices.ContainsFunc(requirements, isUnmet) {
			continue
		}
		for _, f := range faults {
			cells = append(cells, cell{l, f})
		}
	}
	return cells
}

func TestClientsGetTheMostThatEitherDirectorCouldGive(t *testing.T) {
	servertest.Slow(t)
	// The daemons mostly wait for each other, which is cheapest on one thread, and their heap is small.
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	defer debug.SetGCPercent(debug.SetGCPercent(800))

	accepted := acceptedFlaws()
	for _, c := range allCells() {
		t.Run(c.layout.name+"/"+c.fault.name, func(t *testing.T) {
			servertest.Sampled(t)
			var got outcome
			synctest.Test(t, func(t *testing.T) { got = c.play(t) })

			t.Log(strings.Join(got.story, "; "))
			for _, f := range []flaw{lost, needlessMove} {
				reason, isAccepted := accepted[c.name()][f]
				occurs := slices.Contains(got.flaws, f)
				switch {
				case occurs && isAccepted:
					t.Logf("%s, accepted: %s", f, reason)
				case occurs:
					t.Errorf("%s; run this cell with -log to see why", f)
				case isAccepted:
					t.Errorf("no %s any more; remove this cell from the accepted ones", f)
				}
			}
		})
	}
}

func TestEachAcceptedFlawNamesOneCell(t *testing.T) {
	counts := map[cellName]int{}
	for _, c := range allCells() {
		counts[c.name()]++
	}
	for name := range acceptedFlaws() {
		if counts[name] != 1 {
			t.Errorf("%d cells have the name %q, want one", counts[name], name)
		}
	}
}

// An exception accepts a flaw in some cells.
type exception struct {
	flaw   flaw
	reason string
	cells  layoutsByFault
}

type layoutsByFault map[string][]string

// acceptedFlaws returns the reason for each accepted flaw of each cell.
func acceptedFlaws() map[cellName]map[flaw]string {
	accepted := map[cellName]map[flaw]string{}
	for _, e := range exceptions {
		for faultName, layoutNames := range e.cells {
			for _, layoutName := range layoutNames {
				name := cellName{layoutName, faultName}
				if accepted[name] == nil {
					accepted[name] = map[flaw]string{}
				}
				accepted[name][e.flaw] = e.reason
			}
		}
	}
	return accepted
}
