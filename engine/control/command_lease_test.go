package control

import (
	"testing"

	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/ipvs"
)

func TestOnlyARollCanLeaseAndOnlyOneService(t *testing.T) {
	const roll = model.RunningRollPrefix + "1"
	tests := []struct {
		owner, service string
		want           bool
	}{
		{roll, "10.0.0.1:80", true},
		{"maria", "10.0.0.1:80", false},
		{roll, "web", false},
		{roll, "mail", false},
	}
	for _, tt := range tests {
		withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
			mustLoad(t, e, farms(1, 2))

			_, err := e.Command(t.Context(), request.Command{Do: "claim", Owner: tt.owner, Service: tt.service}.From(""))

			if isGranted := err == nil; isGranted != tt.want {
				t.Errorf("%s claims %s: got %v, want granted = %v", tt.owner, tt.service, err, tt.want)
			}
		})
	}
}
