package monitor_test

import (
	"testing"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

func TestATargetDescribesTheRealAndTheVirtualServer(t *testing.T) {
	server := model.Server{Name: "web1", Destination: ipvs.Destination{Addr: ipvstest.RIP(2), Weight: 3}}
	common := check.Target{Addr: ipvstest.RIP(2), Name: "web1", Weight: 3, Memory: "remembered"}

	withVIP := common
	withVIP.Service = "tcp 10.0.0.1:80"
	withVIP.VIP = ipvstest.VIP(1).Addr

	withMark := common
	withMark.Service = "fwmark 5 inet"
	withMark.FWMark = 5

	tests := []struct {
		key  ipvs.ServiceKey
		want check.Target
	}{
		{ipvstest.VIP(1), withVIP},
		{ipvs.MarkKey(5, ipvs.INET), withMark},
	}
	for _, tt := range tests {
		service := model.Service{Spec: ipvs.Service{ServiceKey: tt.key}}
		if got := monitor.TargetOf(&service, &server, "remembered"); got != tt.want {
			t.Errorf("%v: got %+v, want %+v", tt.key, got, tt.want)
		}
	}
}
