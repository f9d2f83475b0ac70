package request

// An Eval holds code to run in an active policy. Its JSON form is what the admin socket accepts.
type Eval struct {
	Code string `json:"code"`
	// Policy is the path or file name of the policy. It may be empty if there is only one.
	Policy string `json:"policy,omitempty"`
	// By names the operator in the event history.
	By string `json:"-"`
}

// An EvalResult holds the values that the code of an [Eval] has returned, or the error that it has raised.
type EvalResult struct {
	Values []any  `json:"values,omitempty"`
	Error  string `json:"error,omitempty"`
}
