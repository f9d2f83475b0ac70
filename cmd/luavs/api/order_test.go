package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"luavs/engine/control"
	"luavs/engine/pool/override"
)

func TestAnEmptyOwnerIsNotAMissingOne(t *testing.T) {
	for body, want := range map[string]control.Order{
		`{"do": "resume"}`:                    {Do: control.DoResume},
		`{"do": "resume", "owner": ""}`:       {Do: control.DoResume, OwnOnly: true},
		`{"do": "resume", "owner": "deploy"}`: {Do: control.DoResume, Owner: "deploy", OwnOnly: true},
	} {
		var got control.Order
		s := &Server{Order: func(_ context.Context, o control.Order) ([]control.Ordered, error) {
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
	refusal := fmt.Errorf("%w is running", override.ErrAnotherRoll)
	client := serve(t, &Server{Order: func(context.Context, control.Order) ([]control.Ordered, error) { return nil, refusal }})

	_, err := client.Order(t.Context(), control.Order{Do: string(override.DoAcquire)})

	if !errors.Is(err, override.ErrAnotherRoll) || err.Error() != refusal.Error() {
		t.Errorf("got %#v, want the daemon's refusal with its type", err)
	}
}

func TestTheReplyToAnUnsavedYieldHasAWarning(t *testing.T) {
	const warning = "the disk is full"
	s := &Server{
		Order:   func(context.Context, control.Order) ([]control.Ordered, error) { return nil, nil },
		Unsaved: func() string { return warning },
	}

	reply, err := s.order(t.Context(), orderRequest{Order: control.Order{Do: control.DoYield}})

	if err != nil || reply.Warning != warning {
		t.Errorf("got %+v and the error %v, want the warning %q", reply, err, warning)
	}
}
