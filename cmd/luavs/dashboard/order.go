package dashboard

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"

	"luavs/cmd/luavs/api"
	"luavs/engine/control"
	"luavs/engine/model"
	"luavs/engine/status/summary"
)

var offeredVerbs = []string{control.DoDrain, control.DoMaintenance, control.DoForce, control.DoResume, control.DoClose, control.DoReopen}

// An order is a command, with what the operator saw before confirming it.
type order struct {
	control.Order

	// Forecast is an [control.Forecast.Fingerprint].
	Forecast string `json:"forecast"`

	// Seen is an [summary.View.Seen], which a page of release 0.18.0 sends instead.
	Seen string `json:"seen"`
}

// readOrder returns the order in a request, limited to what a key may see. If there is none, it responds with an error.
func readOrder(w http.ResponseWriter, r *http.Request, key api.Key) (o order, ok bool) {
	if r.Header.Get("Content-Type") != "application/json" {
		http.Error(w, "the Content-Type must be application/json", http.StatusUnsupportedMediaType)
		return order{}, false
	}
	err := json.NewDecoder(r.Body).Decode(&o)
	lacksTarget := o.Service == "" && o.Servers == nil
	if err != nil || lacksTarget || !slices.Contains(offeredVerbs, o.Do) {
		http.Error(w, "expected JSON with the keys do (drain, maintenance, force, resume, close or reopen), and servers or service",
			http.StatusBadRequest)
		return order{}, false
	}
	o.By, o.Within = key.Name, key.Services
	return o, true
}

// forecast responds to a read-only key too, because it changes nothing, and tells only of what the key may see.
func (s *Server) forecast(w http.ResponseWriter, r *http.Request, key api.Key) {
	o, ok := readOrder(w, r, key)
	if !ok {
		return
	}
	f, err := s.Forecast(r.Context(), o.Order)
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	json.NewEncoder(w).Encode(f)
}

func (s *Server) order(w http.ResponseWriter, r *http.Request, key api.Key) {
	if key.SeeOnly {
		http.Error(w, "this key is read-only", http.StatusForbidden)
		return
	}
	o, ok := readOrder(w, r, key)
	if !ok {
		return
	}
	isBlind := o.Forecast == "" && o.Seen == ""
	if isBlind || strings.TrimSpace(o.Why) == "" {
		http.Error(w, "expected a reason in why, and the fingerprint from /v1/forecast in forecast", http.StatusBadRequest)
		return
	}
	s.carryOut(r.Context(), w, o)
}

// carryOut responds with the warnings of the command, one in each line.
func (s *Server) carryOut(ctx context.Context, w http.ResponseWriter, o order) {
	s.orders <- struct{}{}
	defer func() { <-s.orders }()
	defer s.views.clear()
	isCurrent, err := s.isCurrent(ctx, o)
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	if !isCurrent {
		http.Error(w, "the forecast has changed in the meantime; read it, and confirm again", http.StatusConflict)
		return
	}

	servers, err := s.Order(ctx, o.Order)
	switch {
	case errors.Is(err, model.ErrKeep):
		http.Error(w, err.Error(), http.StatusConflict)
	case err != nil:
		http.Error(w, err.Error(), http.StatusBadRequest)
	default:
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		io.WriteString(w, strings.Join(warningsOf(servers), "\n"))
	}
}

// warningsOf returns each warning and hint once, as the command line prints them.
func warningsOf(servers []control.Ordered) (all []string) {
	for _, srv := range servers {
		for _, line := range append(strings.Split(srv.Warning, "\n"), srv.Hint) {
			if line != "" && !slices.Contains(all, line) {
				all = append(all, line)
			}
		}
	}
	return all
}

// isCurrent reports whether what the operator saw still holds.
func (s *Server) isCurrent(ctx context.Context, o order) (bool, error) {
	if o.Forecast != "" {
		now, err := s.Forecast(ctx, o.Order)
		return now.Fingerprint == o.Forecast, err
	}
	// The operator saw the order's virtual server, or a whole small site.
	for _, service := range slices.Compact([]string{o.Service, ""}) {
		now, err := s.View(ctx, summary.Query{Service: service, Within: o.Within})
		if err != nil {
			return false, err
		}
		if now.Seen == o.Seen {
			return true, nil
		}
	}
	return false, nil
}
