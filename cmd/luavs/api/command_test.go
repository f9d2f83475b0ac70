package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"

	"luavs/engine/control/request"
	"luavs/engine/pool/override"
)

func TestAnEmptyOwnerIsNotAMissingOne(t *testing.T) {
	for body, want := range map[string]request.Submission{
		`{"do": "resume"}`:                    {Command: request.Command{Do: request.DoResume}},
		`{"do": "resume", "owner": ""}`:       {Command: request.Command{Do: request.DoResume}, OwnOnly: true},
		`{"do": "resume", "owner": "deploy"}`: {Command: request.Command{Do: request.DoResume, Owner: "deploy"}, OwnOnly: true},
	} {
		var got request.Submission
		s := &Server{Command: func(_ context.Context, cmd request.Submission) ([]request.Result, error) {
			got = cmd
			return nil, nil
		}}
		postHandler("order", s.command)(httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, commandPath, strings.NewReader(body)))
		got.By = ""
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", body, got, want)
		}
	}
}

func TestAClientRecognisesARefusalDueToAnotherRoll(t *testing.T) {
	refusal := fmt.Errorf("%w is running", override.ErrAnotherRoll)
	client := serve(t, &Server{Command: func(context.Context, request.Submission) ([]request.Result, error) { return nil, refusal }})

	_, err := client.Command(t.Context(), request.Command{Do: string(override.DoAcquire)})

	if !errors.Is(err, override.ErrAnotherRoll) || err.Error() != refusal.Error() {
		t.Errorf("got %#v, want the daemon's refusal with its type", err)
	}
}

func TestTheReplyToAnUnsavedYieldHasAWarning(t *testing.T) {
	const warning = "the disk is full"
	s := &Server{
		Command: func(context.Context, request.Submission) ([]request.Result, error) { return nil, nil },
		Unsaved: func() string { return warning },
	}

	reply, err := s.command(t.Context(), commandRequest{Command: request.Command{Do: request.DoYield}})

	if err != nil || reply.Warning != warning {
		t.Errorf("got %+v and the error %v, want the warning %q", reply, err, warning)
	}
}
