package model

import (
	"errors"
	"testing"
	"time"

	"luavs/ipvs"
)

func TestAJoiningServerInheritsFromItsService(t *testing.T) {
	service := &Service{Spec: shop, Drain: time.Minute, NoDrain: true}

	server, err := service.Joining(DynamicServer{Addr: web1, Weight: 2, Tags: `{"a":1}`})

	expect(t, "error", err, nil)
	expect(t, "server", server, Server{
		Name:        web1.String(),
		Destination: ipvs.Destination{Addr: web1, Weight: 2},
		Tags:        `{"a":1}`,
		Drain:       time.Minute,
		NoDrain:     true,
	})
}

func TestAnInvalidServerCannotJoin(t *testing.T) {
	service := &Service{Spec: shop}
	if _, err := service.Joining(DynamicServer{Addr: web1, Weight: -1}); err == nil {
		t.Error("a negative weight: got no error, want one")
	}
}

func TestJoinGetsANameOfOneLine(t *testing.T) {
	refused := errors.New("refused")
	service := &Service{Join: func(m DynamicServer) (Server, error) { return Server{Name: m.Name}, refused }}

	server, err := service.Joining(DynamicServer{Name: "web1\nforged line"})

	expect(t, "name", server.Name, "web1")
	expect(t, "error", err, refused)
}

func TestAServiceDeclaresOnlyItsServers(t *testing.T) {
	service := &Service{Servers: []Server{{Destination: ipvs.Destination{Addr: web1}}}}

	expect(t, "web1", service.Declares(web1), true)
	expect(t, "web2", service.Declares(web2), false)
}

func TestOnlyTCPConnectionsAreDrained(t *testing.T) {
	for name, tt := range map[string]struct {
		service ipvs.Service
		want    bool
	}{
		"TCP":             {shop, true},
		"UDP":             {ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.UDP, web1)}, false},
		"a firewall mark": {ipvs.Service{ServiceKey: ipvs.ServiceKey{FWMark: 1}}, true},
		"one-packet":      {ipvs.Service{ServiceKey: ipvs.ServiceKey{FWMark: 1}, OnePacket: true}, false},
	} {
		expect(t, name, Drains(tt.service), tt.want)
	}
}
