package admin

import (
	"context"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"luavs/engine"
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

func TestAnOlderDaemonGetsAnOrderWithoutTheNewerFields(t *testing.T) {
	type oldOrder struct{ Do, Server string }
	socket := filepath.Join(t.TempDir(), "s")
	listener, err := Listen(socket)
	if err != nil {
		t.Fatal(err)
	}
	old := &http.Server{Handler: postHandler("order", func(_ context.Context, o oldOrder) (orderReply, error) {
		return orderReply{[]engine.Ordered{{Server: o.Server}}}, nil
	})}
	defer old.Close()
	go old.Serve(listener)
	for _, o := range []engine.Order{{Do: engine.DoDrain, Server: "a", Grace: "5m"}, {Do: engine.DoResume, Server: "a", Repeat: true}} {
		if changed, err := NewClient(socket).Order(t.Context(), o); err != nil || len(changed) != 1 {
			t.Errorf("%s: got %v, %v", o.Do, changed, err)
		}
	}
}
