package api

import (
	"context"
	"errors"
	"slices"
	"testing"

	"luavs/engine/control"
	"luavs/engine/pool/override"
	"luavs/engine/status"
)

func TestOnlyAPlainResumeOnTheSocketEndsAPause(t *testing.T) {
	s := &Server{
		Order: func(context.Context, control.Order) ([]control.Ordered, error) { return nil, override.ErrUnknownServer },
		Pause: func(context.Context, control.PauseRequest) (PauseReply, error) {
			return PauseReply{Pauses: []status.PauseStatus{{Name: "nightly"}}}, nil
		},
	}
	socket := t.Context()
	api := context.WithValue(socket, callerKey{}, Key{Name: "deploy", Role: RoleOperate})
	plain := control.Order{Do: control.DoResume, Server: "nightly"}

	for name, test := range map[string]struct {
		caller    context.Context
		order     control.Order
		endsPause bool
	}{
		"a plain resume": {socket, plain, true},
		"a list":         {socket, control.Order{Do: control.DoResume, Servers: &[]string{"nightly"}}, true},
		"an API key":     {api, plain, false},
		"a drain":        {socket, control.Order{Do: control.DoDrain, Server: "nightly"}, false},
		"an owner":       {socket, control.Order{Do: control.DoResume, Server: "nightly", Owner: "deploy"}, false},
		"a service":      {socket, control.Order{Do: control.DoResume, Server: "nightly", Service: "web"}, false},
	} {
		reply, err := s.order(test.caller, orderRequest{Order: test.order})

		hasEnded := err == nil && len(reply.Pauses) == 1 && reply.Pauses[0].Name == "nightly"
		isRefused := errors.Is(err, override.ErrUnknownServer)
		if hasEnded != test.endsPause || isRefused == test.endsPause {
			t.Errorf("%s: got %+v and the error %v, want the end of the pause to be %v", name, reply, err, test.endsPause)
		}
	}
}

// The daemon would accept the name too, as that of a VIP whose peer has stopped, and would then forget the peer.
func TestTheNameOfAPauseIsNotPassedOnAsAnOrder(t *testing.T) {
	var ended []string
	s := &Server{
		Order: func(_ context.Context, o control.Order) ([]control.Ordered, error) {
			t.Errorf("the daemon has got the order %+v", o)
			return nil, nil
		},
		Pause: func(_ context.Context, r control.PauseRequest) (PauseReply, error) {
			ended = append(ended, r.Names...)
			return PauseReply{Pauses: []status.PauseStatus{{Name: "web"}}}, nil
		},
	}

	_, err := s.order(t.Context(), orderRequest{Order: control.Order{Do: control.DoResume, Server: "web"}})

	if err != nil || !slices.Equal(ended, []string{"web"}) {
		t.Errorf("got the error %v and the end of the pauses %q, want only that of web", err, ended)
	}
}
