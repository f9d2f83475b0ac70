package leadership

import (
	"net/netip"
	"testing"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/ipvs"
)

func TestWhoIsInChargeWithoutACluster(t *testing.T) {
	service := ipvs.ServiceKey{Addr: netip.MustParseAddrPort("10.0.0.1:80")}
	ownVIP := []vrrp.Address{{Prefix: netip.MustParsePrefix("10.0.0.1/24")}}
	otherVIP := []vrrp.Address{{Prefix: netip.MustParsePrefix("10.0.0.2/24")}}
	peer := netip.MustParseAddr("10.0.0.12")
	tests := []struct {
		name     string
		vip      vrrp.Status
		place    Location
		basis    Basis
		isBackup bool
	}{
		{"the master of the VIP", vrrp.Status{ID: 1, Addresses: ownVIP, State: vrrp.Master}, Here, VRRP, false},
		{"a backup", vrrp.Status{ID: 1, Addresses: ownVIP, State: vrrp.Backup, Master: peer}, Elsewhere, VRRP, true},
		{"a backup that hears no master", vrrp.Status{ID: 1, Addresses: ownVIP, State: vrrp.Backup}, Unknown, VRRP, true},
		{"the master of another VIP", vrrp.Status{ID: 1, Addresses: otherVIP, State: vrrp.Master}, Here, Alone, false},
		{"an announced VIP", vrrp.Status{Addresses: ownVIP, State: vrrp.Master}, Here, Alone, false},
		{"a withdrawn VIP", vrrp.Status{Addresses: ownVIP, State: vrrp.Backup}, Here, Alone, true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			director := Elections{Candidate: &cluster.Candidate{}, VIPs: func() []vrrp.Status { return []vrrp.Status{test.vip} }}

			results := director.Query(t.Context(), "job")

			answer := results.For(service)
			if answer.Location != test.place {
				t.Errorf("got the place %v, want %v", answer.Location, test.place)
			}
			if answer.Basis != test.basis {
				t.Errorf("got the basis %v, want %v", answer.Basis, test.basis)
			}
			if isBackup := results.BackupOf(service) != ""; isBackup != test.isBackup {
				t.Errorf("is a backup: got %v, want %v", isBackup, test.isBackup)
			}
		})
	}
}

func TestADirectorWithoutVIPsIsInChargeOfEverything(t *testing.T) {
	got := Elections{Candidate: &cluster.Candidate{}}.Query(t.Context(), "job").For(ipvs.ServiceKey{})

	if want := (Result{Location: Here, Basis: Alone}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
