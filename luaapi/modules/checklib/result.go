package checklib

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
)

// What a function returns for a server that fails its check, but is not broken.
const (
	standby         = lua.LString("standby")          // it has another role than the function requires
	orphan          = lua.LString("orphan")           // it is a replica that has lost its primary
	orphanedStandby = lua.LString("orphaned standby") // both
	busy            = lua.LString("busy")             // it has too many connections
)

// ParseResult converts the values that a check's function returned to a result:
//
//   - true or "degraded", optionally a reason, optionally a weight;
//   - "standby", optionally a reason;
//   - "busy", optionally a reason and a cause;
//   - "orphan" or "orphaned standby", a reason, optionally a cause;
//   - false, or nil and a reason, optionally with a cause or a weight.
//
// After a pass or a standby, the fourth value may be a table with the field run_id.
//
// No value at all is an error: the function may have ended without return.
func ParseResult(results []lua.LValue) (check.Result, error) {
	r, err := parseOutcome(results)
	if r.Outcome != check.Fail || r.Standby {
		r.RunID = readRunID(results)
	}
	return r, err
}

// readRunID ignores a fourth value of any other form, because a function may pass on the surplus results of a call.
func readRunID(results []lua.LValue) check.RunID {
	const factsIndex = 3
	if len(results) <= factsIndex {
		return check.NoRunID
	}
	facts, isTable := results[factsIndex].(*lua.LTable)
	if !isTable {
		return check.NoRunID
	}
	return check.NewRunID(lua.LVAsString(facts.RawGetString("run_id")))
}

// parseOutcome converts the first three values.
func parseOutcome(results []lua.LValue) (check.Result, error) {
	if r, ok, err := parsePass(results); ok {
		return r, err
	}
	results = append(results, lua.LNil, lua.LNil, lua.LNil)[:3]
	reasoned := lua.LVCanConvToString(results[1])
	isOrphan := results[0] == orphan || results[0] == orphanedStandby
	needsReason := results[0] == lua.LNil || isOrphan
	switch {
	case results[0] == standby:
		reason := cmp.Or(lua.LVAsString(results[1]), "it is a standby")
		return check.Result{Outcome: check.Fail, Standby: true, Cause: check.Verdict, Reason: textfmt.OneLine(reason)}, nil
	case results[0] == busy:
		reason := cmp.Or(lua.LVAsString(results[1]), "too many connections")
		r := readFailure(lua.LString(reason), results[2]).Result()
		r.Busy = r.Outcome == check.Fail
		return r, nil
	case results[0] == lua.LFalse, needsReason && reasoned:
		r := readFailure(results[1], results[2]).Result()
		r.Orphan, r.Standby = isOrphan, results[0] == orphanedStandby
		return r, nil
	}
	return check.Result{}, fmt.Errorf("a check's function returned %s, %s; want true, or false and a reason", args.Show(results[0]), args.Show(results[1]))
}

// readFailure converts the values after false. None of them can make the failure an error, which would keep the
// server in rotation.
func readFailure(reason, third lua.LValue) *host.Failure {
	if caught, isObject := reason.(*lua.LUserData); isObject { // as in "return pcall(f)", where f calls try
		if f, isFailure := caught.Value.(*host.Failure); isFailure {
			return f
		}
	}
	if !lua.LVCanConvToString(reason) {
		return &host.Failure{Cause: check.Verdict, Reason: "the check's function returned false"}
	}
	if isWeight(third) { // "return healthy, reason, weight" has a weight also if healthy is false
		third = lua.LNil
	}
	f, err := host.ReadFailure(reason, third)
	if err != nil {
		return &host.Failure{Cause: check.Verdict, Reason: fmt.Sprintf("%s; the check's function also returned an %v", reason, err)}
	}
	return f
}

func isWeight(v lua.LValue) bool {
	_, err := readAdvice(v)
	return err == nil || v.Type() == lua.LTNumber
}

// parsePass converts the returned values if they are a pass or degraded; otherwise ok is
// false.
func parsePass(results []lua.LValue) (r check.Result, ok bool, err error) {
	results = append(results, lua.LNil, lua.LNil, lua.LNil)[:3]
	switch results[0] {
	case lua.LTrue:
		r.Outcome = check.Pass
	case lua.LString(check.Degraded.String()):
		r.Outcome, r.Cause = check.Degraded, check.Verdict
	default:
		return r, false, nil
	}
	if lua.LVCanConvToString(results[1]) {
		r.Reason = textfmt.OneLine(results[1].String())
	}
	if results[2] == lua.LNil || slices.Contains(host.ValidCauses, lua.LVAsString(results[2])) {
		return r, true, nil // "return ok, reason, cause" has a cause also if ok is true
	}
	weight, isNumber := results[2].(lua.LNumber)
	if isNumber && weight < 0 {
		return r, true, fmt.Errorf(`weight %v is negative; return 0 for no clients, or the string "%[1]v" to subtract`, weight)
	}
	if isNumber {
		return withWeight(r, float64(weight)), true, nil
	}
	r.Advice, err = readAdvice(results[2])
	return r, true, err
}

// withWeight adds a computed weight to a pass. A division by zero does not make the pass an error.
func withWeight(r check.Result, weight float64) check.Result {
	if math.IsNaN(weight) || weight > math.MaxInt32 {
		r.Reason = fmt.Sprintf("ignoring weight %v: want a number up to %d", weight, math.MaxInt32)
		return r
	}
	r.Advice = check.Advice{Kind: check.SetWeight, Value: int(check.RoundWeight(weight))}
	return r
}

// readAdvice reads a weight: "5", "50%" of the configured weight, or "+5" and
// "-5" that are added to it.
func readAdvice(v lua.LValue) (check.Advice, error) {
	if !lua.LVCanConvToString(v) {
		return check.Advice{}, fmt.Errorf(`want a weight such as 5 or "50%%", got %s`, args.Show(v))
	}
	text := lua.LVAsString(v)
	isDecrease := strings.HasPrefix(text, "-") && v.Type() == lua.LTString
	if strings.HasPrefix(text, "+") || isDecrease {
		if n, err := strconv.ParseFloat(text, 64); err == nil && n >= -math.MaxInt32 && n <= math.MaxInt32 {
			return check.Advice{Kind: check.AddWeight, Value: int(math.Round(n))}, nil
		}
	}
	return check.ParseAdvice(text)
}
