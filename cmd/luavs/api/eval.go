package api

import (
	"context"
	"encoding/json"
	"io"
	"net/http"

	"luavs/engine/control/request"
)

// An evalReply is one line of the body of POST /v1/eval. The last has the result, and each one before it has Print.
type evalReply struct {
	Print *string `json:"print,omitempty"`
	request.EvalResult
}

// completeReply is the body of POST /v1/eval/complete.
type completeReply struct {
	Names []string `json:"names,omitempty"`
}

// eval answers POST /v1/eval. The code runs until it ends, or the client disconnects.
func (s *Server) eval(w http.ResponseWriter, r *http.Request) {
	postHandler("eval", func(ctx context.Context, request request.Eval) (evalReply, error) {
		request.By = peerName(ctx)
		suspendDeadlines(w)
		defer limitWrite(w)
		result, err := s.Eval(ctx, request, func(line string) {
			limitWrite(w)
			writeJSON(w, evalReply{Print: &line})
			http.NewResponseController(w).Flush() // an error cancels ctx
		})
		return evalReply{EvalResult: result}, err
	})(w, r)
}

func (s *Server) complete(ctx context.Context, request request.Eval) (completeReply, error) {
	names, err := s.Complete(ctx, request)
	return completeReply{names}, err
}

// Eval makes the daemon run code in a policy, and passes on each line that it prints. If ctx ends, so does the code.
func (c *Client) Eval(ctx context.Context, r request.Eval, print func(line string)) (result request.EvalResult, err error) {
	request, err := json.Marshal(r)
	if err != nil {
		return result, err
	}
	err = c.withoutTimeout().send(ctx, http.MethodPost, "/v1/eval", request, func(body io.Reader) error {
		for lines := json.NewDecoder(body); ; {
			var reply evalReply
			if err := lines.Decode(&reply); err != nil {
				return err
			}
			if reply.Print == nil {
				result = reply.EvalResult
				return nil
			}
			print(*reply.Print)
		}
	})
	return result, err
}

// Complete returns the names that can finish a path such as "services.we" in a policy.
func (c *Client) Complete(ctx context.Context, r request.Eval) ([]string, error) {
	var reply completeReply
	err := c.exchange(ctx, http.MethodPost, "/v1/eval/complete", r, &reply)
	return reply.Names, err
}
