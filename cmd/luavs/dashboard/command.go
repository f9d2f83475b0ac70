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
	"luavs/engine/control/request"
	"luavs/engine/model"
)

var offeredVerbs = []string{
	request.DoDrain, request.DoMaintenance, request.DoForce, request.DoWeight, request.DoResume, request.DoClose, request.DoReopen,
}

// withoutFlags rewords the advice that the engine gives to users of the command line, because a dialog has no flags.
var withoutFlags = strings.NewReplacer(
	"add --keep 0", "override keep",
	"add --for", "extend it by a duration",
	"--deadline limits", "a deadline limits",
	"--sessions waits for them, and ", "",
	"--sessions has", "waiting for sticky clients has",
	"--sessions needs", "waiting for sticky clients needs",
)

// commandRequest is the body of a request for a command or its forecast.
type commandRequest struct {
	request.Command

	// Changes is [request.Submission.Amends], which only the dashboard offers.
	Changes *request.Amendment `json:"changes"`

	// Forecast is the [request.Forecast.Fingerprint] that the operator saw before confirming the command.
	Forecast string `json:"forecast"`
}

// submission returns the command, limited to what a key may see.
func (c commandRequest) submission(key api.Key) request.Submission {
	return request.Submission{Command: c.Command, By: key.Name, Within: key.Within(), Amends: c.Changes}
}

// readCommand returns the command in a request. If there is none, it responds with an error.
func readCommand(w http.ResponseWriter, r *http.Request) (cmd commandRequest, ok bool) {
	if r.Header.Get("Content-Type") != "application/json" {
		http.Error(w, "the Content-Type must be application/json", http.StatusUnsupportedMediaType)
		return commandRequest{}, false
	}
	err := json.NewDecoder(r.Body).Decode(&cmd)
	lacksTarget := cmd.Service == "" && cmd.Servers == nil
	if err != nil || lacksTarget || !slices.Contains(offeredVerbs, cmd.Do) {
		http.Error(w, "expected JSON with the keys do (drain, maintenance, force, weight, resume, close or reopen), and servers or service",
			http.StatusBadRequest)
		return commandRequest{}, false
	}
	return cmd, true
}

// forecast responds to a read-only key too, because it changes nothing, and tells only of what the key may see.
func (s *Server) forecast(w http.ResponseWriter, r *http.Request, key api.Key) {
	cmd, ok := readCommand(w, r)
	if !ok {
		return
	}
	f, err := s.Forecast(r.Context(), cmd.submission(key))
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	f.Refusal = withoutFlags.Replace(f.Refusal)
	w.Header().Set("Content-Type", "application/json")
	json.NewEncoder(w).Encode(f)
}

func (s *Server) command(w http.ResponseWriter, r *http.Request, key api.Key) {
	if key.SeeOnly {
		http.Error(w, "this key is read-only", http.StatusForbidden)
		return
	}
	cmd, ok := readCommand(w, r)
	if !ok {
		return
	}
	keepsReason := cmd.TakesOut() && cmd.Changes != nil && !cmd.Changes.Why
	lacksReason := !keepsReason && strings.TrimSpace(cmd.Why) == ""
	if cmd.Forecast == "" || lacksReason {
		http.Error(w, "expected a reason in why, and the fingerprint from /v1/forecast in forecast", http.StatusBadRequest)
		return
	}
	s.carryOut(r.Context(), w, cmd.submission(key), cmd.Forecast)
}

// carryOut requires that the forecast still matches the fingerprint that was shown. It responds with the warnings of the
// command, one in each line.
func (s *Server) carryOut(ctx context.Context, w http.ResponseWriter, cmd request.Submission, shown string) {
	s.commands <- struct{}{}
	defer func() { <-s.commands }()
	defer s.views.clear()
	current, err := s.Forecast(ctx, cmd)
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	if !current.Matches(shown) {
		http.Error(w, "the forecast has changed in the meantime; read it, and confirm again", http.StatusConflict)
		return
	}

	servers, err := s.Command(ctx, cmd)
	switch {
	case errors.Is(err, model.ErrKeep):
		http.Error(w, withoutFlags.Replace(err.Error()), http.StatusConflict)
	case err != nil:
		http.Error(w, err.Error(), http.StatusBadRequest)
	default:
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		io.WriteString(w, withoutFlags.Replace(strings.Join(warningsOf(servers), "\n")))
	}
}

// warningsOf returns each warning and hint once, as the command line prints them.
func warningsOf(servers []request.Result) (all []string) {
	for _, srv := range servers {
		for _, line := range append(strings.Split(srv.Warning, "\n"), srv.Hint) {
			if line != "" && !slices.Contains(all, line) {
				all = append(all, line)
			}
		}
	}
	return all
}
