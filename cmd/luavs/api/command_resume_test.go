package api

import (
	"context"
	"errors"
	"slices"
	"testing"

	"luavs/engine/control/request"
	"luavs/engine/pool/override"
	"luavs/engine/status"
)

func TestOnlyAPlainResumeOnTheSocketEndsAPause(t *testing.T) {
	s := &Server{
		Command: func(context.Context, request.Submission) ([]request.Result, error) {
			return nil, override.ErrUnknownServer
		},
		Pause: func(context.Context, request.Pause) (PauseReply, error) {
			return PauseReply{Pauses: []status.PauseStatus{{Name: "nightly"}}}, nil
		},
		PausesOf: func(context.Context, request.Submission) ([]status.PauseStatus, error) {
			return []status.PauseStatus{{Name: "nightly"}}, nil
		},
	}
	socket := t.Context()
	api := context.WithValue(socket, callerKey{}, Key{Name: "deploy", Role: RoleOperate})
	plain := request.Command{Do: request.DoResume, Server: "nightly"}

	for name, test := range map[string]struct {
		caller    context.Context
		command   request.Command
		endsPause bool
	}{
		"a plain resume": {socket, plain, true},
		"a list":         {socket, request.Command{Do: request.DoResume, Servers: []string{"nightly"}}, true},
		"an API key":     {api, plain, false},
		"a drain":        {socket, request.Command{Do: request.DoDrain, Server: "nightly"}, false},
		"an owner":       {socket, request.Command{Do: request.DoResume, Server: "nightly", Owner: "deploy"}, false},
		"a service":      {socket, request.Command{Do: request.DoResume, Server: "nightly", Service: "web"}, false},
	} {
		reply, err := s.command(test.caller, commandRequest{Command: test.command})

		hasEnded := err == nil && len(reply.Pauses) == 1 && reply.Pauses[0].Name == "nightly"
		isRefused := errors.Is(err, override.ErrUnknownServer)
		if hasEnded != test.endsPause || isRefused == test.endsPause {
			t.Errorf("%s: got %+v and the error %v, want the end of the pause to be %v", name, reply, err, test.endsPause)
		}
	}
}

// The daemon would accept the name too, as that of a VIP whose peer has stopped, and would then forget the peer.
func TestTheNameOfAPauseIsNotPassedOnAsACommand(t *testing.T) {
	var ended []string
	s := &Server{
		Command: func(_ context.Context, cmd request.Submission) ([]request.Result, error) {
			t.Errorf("the daemon has got the command %+v", cmd)
			return nil, nil
		},
		Pause: func(_ context.Context, r request.Pause) (PauseReply, error) {
			ended = append(ended, r.Names...)
			return PauseReply{Pauses: []status.PauseStatus{{Name: "web"}}}, nil
		},
		PausesOf: func(context.Context, request.Submission) ([]status.PauseStatus, error) {
			return []status.PauseStatus{{Name: "web"}}, nil
		},
	}

	_, err := s.command(t.Context(), commandRequest{Command: request.Command{Do: request.DoResume, Server: "web"}})

	if err != nil || !slices.Equal(ended, []string{"web"}) {
		t.Errorf("got the error %v and the end of the pauses %q, want only that of web", err, ended)
	}
}
