package request

import (
	"errors"
	"fmt"

	"luavs/checks/check"
	"luavs/internal/textfmt"
)

// Report is the health of a server as the server itself or a program reports it, for checks that wait for such reports
// (check.ttl). Its JSON form is what the admin socket accepts.
type Report struct {
	// Server is a name, an address with a port, or an address alone for all of its ports.
	Server string `json:"server"`
	// Service is a name or an address such as "tcp 10.0.0.1:80". If it is empty, the report applies to all services.
	Service string `json:"service,omitempty"`
	// Check is the name of the check. It may be empty if the server has only one.
	Check string `json:"check,omitempty"`
	// Outcome is "pass", "degraded" or "fail".
	Outcome string `json:"outcome"`
	// Weight is a weight such as "50" or "50%". It is not allowed with "fail".
	Weight string `json:"weight,omitempty"`
	// Text is the reason that is shown. Only its first line is used.
	Text string `json:"text,omitempty"`

	// By names the API key that sent the report, and is appended to the reason.
	By string `json:"-"`
	// Within restricts the report to some services, and hides the checks of all others, also from error messages. If it
	// is nil, there is no restriction. An empty list allows no service.
	Within []string `json:"-"`
}

// CheckResult returns the report as the result of a check.
func (r Report) CheckResult() (check.Result, error) {
	result := check.Result{Reason: textfmt.OneLine(r.Text)}
	switch r.Outcome {
	case check.Pass.String():
		result.Outcome = check.Pass
	case check.Degraded.String():
		result.Outcome = check.Degraded
	case check.Fail.String():
		result.Outcome = check.Fail
		result.Cause = check.Verdict
	default:
		return result, fmt.Errorf("outcome %q: want pass, degraded or fail", textfmt.OneLine(r.Outcome))
	}
	if result.Reason == "" {
		result.Reason = "reported " + r.Outcome
	}
	if r.By != "" {
		result.Reason += " (by " + r.By + ")"
	}
	if r.Weight == "" {
		return result, nil
	}
	if result.Outcome == check.Fail {
		return result, errors.New("a fail report cannot set a weight")
	}
	var err error
	result.Advice, err = check.ParseAdvice(r.Weight)
	return result, err
}
