package cli

import (
	"context"
	"strings"
	"testing"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
)

func TestTheWeightOfAnAddedServerIsNotOctal(t *testing.T) {
	weights := make(chan int, 1)
	socket := serveAdmin(t, &api.Server{Command: func(_ context.Context, cmd request.Submission) ([]request.Result, error) {
		weights <- *cmd.Weight
		return nil, nil
	}})
	for flag, want := range map[string]int{"": 1, "--weight 0": 0, "--weight 010": 10, "--weight 0x10": 16} {
		code := Main(append(strings.Fields("add 192.168.0.4:80 "+flag), "--listen", socket), Env{Out: t.Output(), Err: t.Output()})
		if code != ExitOK {
			t.Fatalf("%q: got the exit code %d", flag, code)
		}
		got := <-weights
		if got != want {
			t.Errorf("%q: got the weight %d, want %d", flag, got, want)
		}
	}
}
