package daemon

import (
	"net/netip"
	"testing"

	"luavs/cmd/luavs/doctor"
	"luavs/engine/ha/cluster"
	"luavs/engine/status"
)

func TestWhichSettingsKeepADirectorFromServing(t *testing.T) {
	const key, vip, forwardingOff = "tcp 10.0.0.1:80", "10.0.0.1", "net.ipv4.ip_forward is 0"
	found := func(name status.FindingName, service string) []status.Finding {
		return []status.Finding{{Name: name, Services: []string{service}, Evidence: forwardingOff}}
	}
	for name, test := range map[string]struct {
		findings    []status.Finding
		proxyListen string
		hasNoVRRP   bool
		want        string
	}{
		"none":                          {},
		"forwarding is off":             {findings: found(doctor.ForwardingOff, "web"), want: forwardingOff},
		"its name is ambiguous":         {findings: found(doctor.ForwardingOff, key), want: forwardingOff},
		"only another needs forwarding": {findings: found(doctor.ForwardingOff, "db")},
		"another finding":               {findings: found("vip-missing", "web")},
		"the proxy is at the VIP":       {proxyListen: vip},
		"it is at all addresses":        {proxyListen: "0.0.0.0"},
		"it is at another address":      {proxyListen: "10.0.0.3", want: "--proxy-listen is 10.0.0.3"},
		"it is in the other family":     {proxyListen: "::", want: "--proxy-listen is ::"},
		"no vrrp brings the clients":    {proxyListen: "10.0.0.3", hasNoVRRP: true},
	} {
		finder := obstacleFinder{diagnosis: func() status.Diagnosis { return status.Diagnosis{Findings: test.findings} }}
		if test.proxyListen != "" {
			finder.proxyListen = netip.MustParseAddr(test.proxyListen)
		}
		offered := cluster.OfferedService{Name: "web", Addr: netip.MustParseAddr(vip)}
		if !test.hasNoVRRP {
			offered.VIP = vip
		}
		offers := cluster.Offers{Services: map[string]cluster.OfferedService{key: offered}}

		finder.addTo(offers)

		if got := offers.Services[key].Obstacle; got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
