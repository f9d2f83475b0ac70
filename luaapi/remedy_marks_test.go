package luaapi

import (
	"context"
	"encoding/json"
	"net/netip"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/ipvs"
)

// A refusingLoop answers like a loop that is shutting down, or that lacks the virtual server.
type refusingLoop struct{ model.Controller }

func (refusingLoop) Mark(context.Context, ipvs.ServiceKey, netip.AddrPort, model.Mark) error {
	return model.ErrNotInForce
}

func TestTheRecordOfAnUnreleasedDrainIsKeptOnlyForADeclaredService(t *testing.T) {
	const source = `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" {} }`
	for vip, wantKept := range map[string]bool{"10.0.0.1:80": true, "10.0.0.2:80": false} {
		p, err := Load(t.Context(), "web.lua", []byte(source), Options{})
		if err != nil {
			t.Fatal(err)
		}
		defer p.Close(t.Context())
		p.rt.Handle.Connect(refusingLoop{})

		text, err := json.Marshal(repairMark{
			Repair:  "interrupted",
			Service: ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort(vip)),
			Server:  netip.MustParseAddrPort("192.168.0.1:80"),
			Owner:   model.OwnerRemedy,
		})
		if err != nil {
			t.Fatal(err)
		}
		const name = repairPrefix + "interrupted/drain"
		if err := p.rt.storedValues().Set(name, text, time.Time{}); err != nil {
			t.Fatal(err)
		}

		p.rt.releaseInterruptedRepairs(t.Context())

		if _, isKept := p.rt.storedValues().Get(name); isKept != wantKept {
			t.Errorf("record for %s is kept: got %v, want %v", vip, isKept, wantKept)
		}
	}
}
