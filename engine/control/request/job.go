package request

import "path/filepath"

// A Job names a job to run outside its schedule, or work to cancel. Its JSON form is what the admin socket accepts.
type Job struct {
	Name string `json:"name"`
	// Policy is the path or file name of the policy. If it is empty, all policies are searched.
	Policy string `json:"policy,omitempty"`
	// By names the operator in the event history.
	By string `json:"-"`
}

// SelectsPolicy reports whether the path or file name that an operator has given selects the policy with a path. An
// empty one selects all policies.
func SelectsPolicy(given, path string) bool {
	return given == "" || given == path || given == filepath.Base(path)
}
