package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"luavs/engine"
	"luavs/engine/internal/commands"
)

func TestAnEmptyOwnerIsNotAMissingOne(t *testing.T) {
	for body, want := range map[string]engine.Order{
		`{"do": "resume"}`:                    {Do: engine.DoResume},
		`{"do": "resume", "owner": ""}`:       {Do: engine.DoResume, OwnOnly: true},
		`{"do": "resume", "owner": "deploy"}`: {Do: engine.DoResume, Owner: "deploy", OwnOnly: true},
	} {
		var got engine.Order
		s := &Server{Order: func(_ context.Context, o engine.Order) ([]engine.Ordered, error) {
			got = o
			return nil, nil
		}}
		postHandler("order", s.order)(httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, orderPath, strings.NewReader(body)))
		got.By = ""
		if got != want {
			t.Errorf("%s: got %+v, want %+v", body, got, want)
		}
	}
}

func TestAClientRecognisesARefusalDueToAnotherRoll(t *testing.T) {
	refusal := fmt.Errorf("%w is running", commands.ErrAnotherRoll)
	client := serve(t, &Server{Order: func(context.Context, engine.Order) ([]engine.Ordered, error) { return nil, refusal }})

	_, err := client.Order(t.Context(), engine.Order{Do: string(commands.DoAcquire)})

	if !errors.Is(err, commands.ErrAnotherRoll) || err.Error() != refusal.Error() {
		t.Errorf("got %#v, want the daemon's refusal with its type", err)
	}
}

func TestTheReplyToAnUnsavedYieldHasAWarning(t *testing.T) {
	const warning = "the disk is full"
	s := &Server{
		Order:   func(context.Context, engine.Order) ([]engine.Ordered, error) { return nil, nil },
		Unsaved: func() string { return warning },
	}

	reply, err := s.order(t.Context(), orderRequest{Order: engine.Order{Do: engine.DoYield}})

	if err != nil || reply.Warning != warning {
		t.Errorf("got %+v and the error %v, want the warning %q", reply, err, warning)
	}
}
