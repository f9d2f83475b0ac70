package recorded

import "fmt"

// A replay responds to one conversation from a recording.
type replay struct {
	script script
	asked  conversation
}

func (r *replay) respond(request step) ([]step, error) {
	r.asked = append(r.asked, request)
	response, found := r.script[r.asked.requests()]
	if !found {
		return nil, fmt.Errorf("no conversation begins with %s; %s", r.asked.requests(), updateHint)
	}
	return response, nil
}

func (*replay) end() {}
