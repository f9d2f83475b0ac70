package vrrp

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestHowLongAVIPOutlivesItsProcess(t *testing.T) {
	const never = 0
	election := Spec{ID: 51, Every: time.Second, Lifetime: time.Minute}
	slowWithoutLifetime := Spec{ID: 51, Every: 4 * time.Second}
	for _, tt := range []struct {
		spec           Spec
		hasPeer        bool
		kernel, daemon time.Duration
	}{
		{election, true, time.Minute, time.Minute},
		{election, false, never, time.Minute},
		{slowWithoutLifetime, true, never, 20 * time.Second},
		{Spec{}, false, never, 10 * time.Second},
		{Spec{Lifetime: time.Minute}, false, time.Minute, time.Minute},
	} {
		what := fmt.Sprintf("%v with the lifetime %v (peer: %t)", tt.spec, tt.spec.Lifetime, tt.hasPeer)
		expect(t, what+" if the kernel forwards", KernelForwards.lifetime(tt.spec, tt.hasPeer), tt.kernel)
		expect(t, what+" if the daemon forwards", DaemonForwards.lifetime(tt.spec, tt.hasPeer), tt.daemon)
	}
}

func TestWhatALoneMasterLeavesBehind(t *testing.T) {
	announce := Spec{Name: "10.0.0.1/32", Interface: "eth0", Addresses: testSpec(3).Addresses}
	for _, tt := range []struct {
		spec      Spec
		forwarder Forwarder
		want      string
	}{
		{testSpec(3), KernelForwards, "the VIP with the lifetime 0s"},
		{testSpec(3), DaemonForwards, "the VIP with the lifetime 4s"},
		{announce, KernelForwards, "the VIP with the lifetime 0s"},
		{announce, DaemonForwards, "nothing"},
	} {
		var h *fakeHost
		withWorker(t, func(t *testing.T, w *testWorker) {
			h = w.fakeHost
			w.input <- instructions{All: []assignment{{Spec: tt.spec, Fitness: eligibility{Known: true}}}, Forwarder: tt.forwarder}
			pass(10 * time.Second)
			expect(t, "state", w.status().State, Master)
			w.takeCalls("")
		})

		got := fmt.Sprint("the VIP with the lifetime ", h.lastLifetime())
		if slices.Contains(h.takeCalls("remove"), removeVIP) {
			got = "nothing"
		}
		expect(t, fmt.Sprintf("%v with the forwarder %d", tt.spec, tt.forwarder), got, tt.want)
	}
}
