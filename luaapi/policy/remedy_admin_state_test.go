package policy

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/netip"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/ipvs"
)

// A refusingController refuses to change a drain, as an engine does that is shutting down or lacks the virtual server.
type refusingController struct{ model.Controller }

func (refusingController) TakeOut(context.Context, ipvs.ServiceKey, netip.AddrPort, model.AdminState) error {
	return model.ErrNotInForce
}

// If the virtual server is declared, the record must stay for a later attempt. Otherwise it would stay for ever.
func TestTheRecordOfAnUnreleasedDrainIsKeptOnlyForADeclaredService(t *testing.T) {
	const (
		source = `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" {} }`
		key    = repairPrefix + "interrupted/drain"
	)
	tests := []struct {
		name, service string
		wantKept      bool
	}{
		{name: "declared", service: "10.0.0.1:80", wantKept: true},
		{name: "not declared", service: "10.0.0.2:80", wantKept: false},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			policy, err := Load(t.Context(), "web.lua", []byte(source), Options{Log: slog.New(slog.DiscardHandler)})
			if err != nil {
				t.Fatal(err)
			}
			defer policy.Close(t.Context())
			rt := policy.rt
			rt.Handle.Connect(refusingController{})
			record, err := json.Marshal(repairAdminState{
				Service: ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort(tt.service)),
				Server:  netip.MustParseAddrPort("192.168.0.1:80"),
				Owner:   model.OwnerRemedy,
			})
			if err != nil {
				t.Fatal(err)
			}
			var noExpiry time.Time
			err = rt.storedValues().Set(key, record, noExpiry)
			if err != nil {
				t.Fatal(err)
			}

			rt.releaseInterruptedRepairs(t.Context())

			_, isKept := rt.storedValues().Get(key)
			if isKept != tt.wantKept {
				t.Errorf("the record is kept: got %v, want %v", isKept, tt.wantKept)
			}
		})
	}
}
