package vrrp

import (
	"errors"
	"fmt"
	"syscall"
	"testing"
	"time"
)

const (
	addVIP      = "add 10.0.0.1/32 on eth0"
	removeVIP   = "remove 10.0.0.1/32 on eth0"
	announceVIP = "announce 10.0.0.1 on eth0"
)

func TestANewMasterAdvertisesOnlyOnceItHasTheVIP(t *testing.T) {
	withWorker(t, func(t *testing.T, w *testWorker) {
		w.declare(testSpec(3))

		pass(down100)

		expect(t, "requests", w.takeCalls(""), []string{"open eth0", addVIP, announceVIP, "send 40 to 10.0.0.3"})
		expect(t, "moves", w.status().Moves, 1)
		expect(t, "stopping", w.status().Stopping, false)
	})
}

// A renewal also restores an address that another program has deleted.
func TestAMasterAddsItsAddressAgainEverySecond(t *testing.T) {
	withWorker(t, func(t *testing.T, w *testWorker) {
		spec := testSpec(3)
		spec.Peers = nil
		spec.Lifetime = time.Minute
		w.becomeMaster(spec)

		for second := range 20 {
			pass(time.Second)

			expect(t, fmt.Sprint("renewals in second ", second), w.takeCalls("add"), []string{addVIP})
		}
	})
}

func TestAMasterReleasesTheVIPToABetterOne(t *testing.T) {
	withWorker(t, func(t *testing.T, w *testWorker) {
		w.becomeMaster(testSpec(3))

		w.hear(testSpec(3), highestPriority)

		expect(t, "removals", w.takeCalls("remove"), []string{removeVIP})
		expect(t, "master", w.status().Master, host(3))
	})
}

func TestAVIPHasALifetimeOnlyWhileAnotherDirectorIsKnown(t *testing.T) {
	withWorker(t, func(t *testing.T, w *testWorker) {
		spec := testSpec(3)
		spec.Lifetime = time.Minute
		w.becomeMaster(spec)
		expect(t, "lifetime while alone", w.lastLifetime(), 0)

		w.hear(spec, noPriority)
		expect(t, "lifetime after a greeting", w.lastLifetime(), time.Minute)

		pass(7 * time.Second)
		expect(t, "lifetime after the greetings have ceased", w.lastLifetime(), 0)
	})
}

func TestWhichEditsKeepTheStateOfAnInstance(t *testing.T) {
	for _, tt := range []struct {
		name string
		id   uint8
		want string
	}{
		{"renamed", 51, Master},
		{"web", 52, Master},
		{"renamed", 52, Backup},
	} {
		withWorker(t, func(t *testing.T, w *testWorker) {
			spec := testSpec(3)
			w.becomeMaster(spec)
			spec.Name = tt.name
			spec.ID = tt.id

			w.declare(spec)

			expect(t, fmt.Sprintf("state as %s with the ID %d", tt.name, tt.id), w.status().State, tt.want)
		})
	}
}

func TestAnUndeclaredVIPIsRemovedAfterTheTimeForAHandOver(t *testing.T) {
	withWorker(t, func(t *testing.T, w *testWorker) {
		w.becomeMaster(testSpec(3))

		w.declare()
		expect(t, "adverts", w.takeCalls("send"), []string{"send 0 to 10.0.0.3"})

		pass(1350 * time.Millisecond)
		expect(t, "removals", w.takeCalls("remove"), []string{removeVIP})

		w.declare(testSpec(3))
		expect(t, "sockets for a new declaration", w.takeCalls("open"), []string{"open eth0"})
	})
}

func TestAMasterWithAnUnusableInterfaceStepsDown(t *testing.T) {
	for reason, l := range map[string]link{
		"there is no interface eth0":                              upLink("eth1", 3),
		"interface eth0 is down":                                  {name: "eth0", index: 2},
		"interface eth0 has no source address for advertisements": upLink("eth0", 2),
	} {
		withWorker(t, func(t *testing.T, w *testWorker) {
			w.becomeMaster(testSpec(3))

			w.setLinks(l)

			expect(t, "ineligibility", w.status().Unfit, reason)
			expect(t, "state if "+reason, w.status().State, Backup)
		})
	}
}

func TestAMasterRestoresItsVIPAfterAChangeOfTheInterface(t *testing.T) {
	withVIP := upLink("eth0", 2, "10.0.0.2/24", "10.0.0.1/32")
	flapped := withVIP
	flapped.changes++
	for _, tt := range []struct {
		name  string
		after link
		want  []string
	}{
		{"no change", withVIP, nil},
		{"a flap", flapped, []string{addVIP, announceVIP}},
		{"a deleted VIP", upLink("eth0", 2, "10.0.0.2/24"), []string{addVIP, announceVIP}},
	} {
		withWorker(t, func(t *testing.T, w *testWorker) {
			w.becomeMaster(testSpec(3))
			w.setLinks(withVIP)

			w.setLinks(tt.after)

			expect(t, "requests after "+tt.name, w.takeCalls(""), tt.want)
		})
	}
}

func TestTheOnlyAddressOfTheDirectorIsNotTakenForAVIP(t *testing.T) {
	for name, hasCarrier := range map[string]bool{"with a carrier": true, "without one": false} {
		withWorker(t, func(t *testing.T, w *testWorker) {
			eth0 := upLink("eth0", 2, "10.0.0.1/24")
			eth0.up = hasCarrier
			w.setLinks(eth0)

			w.declare(testSpec(3))
			pass(10 * time.Second)

			expect(t, "requests "+name, w.takeCalls(""), nil)
		})
	}
}

func TestAFailedRequestIsAProblemUntilItSucceeds(t *testing.T) {
	for call, problem := range map[string]string{
		"open eth0":           "open a socket for VRRP: timeout",
		"send 40 to 10.0.0.3": "send an advertisement to 10.0.0.3: timeout",
		addVIP:                addVIP + ": timeout",
		announceVIP:           "to the neighbours: timeout",
	} {
		withWorker(t, func(t *testing.T, w *testWorker) {
			w.fail(call, errors.New("timeout"))
			w.declare(testSpec(3))
			pass(down100)
			expectText(t, "problems", w.problems(), problem)

			w.fail(call, nil)
			pass(time.Second)
			expect(t, "problems after the repair", w.problems(), "")
		})
	}
}

func TestABackupIsIneligibleUntilTheKernelAcceptsItsVIP(t *testing.T) {
	withWorker(t, func(t *testing.T, w *testWorker) {
		followMaster := func(seconds int) {
			for range seconds {
				w.hear(testSpec(3), usualPriority)
				pass(time.Second)
			}
		}
		w.fail(addVIP, syscall.EPERM)
		w.becomeMaster(testSpec(3))
		w.fail(addVIP, nil)

		followMaster(5)
		expectText(t, "ineligibility before the retry", w.status().Unfit, "cannot "+addVIP)
		w.takeCalls("")

		followMaster(2)
		expect(t, "ineligibility after the retry", w.status().Unfit, "")
		expect(t, "removals", w.takeCalls("remove"), []string{removeVIP})
	})
}

func TestAWrongAdvertIsAProblemForAMinute(t *testing.T) {
	for problem, change := range map[string]func(*Spec){
		"ignored an advert from 10.0.0.3": func(s *Spec) { s.Version = 2 },
		"10.0.0.3 advertises every 2s":    func(s *Spec) { s.Every *= 2 },
		"":                                func(s *Spec) { s.ID++ },
	} {
		withWorker(t, func(t *testing.T, w *testWorker) {
			theirs := testSpec(3)
			change(&theirs)
			w.declare(testSpec(3))

			w.hear(theirs, usualPriority)
			pass(59 * time.Second)
			expectText(t, "problems", w.problems(), problem)

			pass(2 * time.Second)
			expect(t, "problems after a minute", w.problems(), "")
		})
	}
}
