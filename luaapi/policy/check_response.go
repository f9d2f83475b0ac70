package policy

import (
	"context"
	"fmt"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/textfmt"
	"luavs/luaapi/modules/stdlib"
)

// A responseFunction is the [model.Evaluator] that calls the function of check.http, check.https, check.tcp or
// check.udp for one server.
type responseFunction struct {
	serverCode

	// degradedWeight is the field degraded_weight of the check.
	degradedWeight check.Advice
}

// String describes the function, as in "the function of check.http at web.lua:3".
func (c *responseFunction) String() string {
	return fmt.Sprintf("the function of %s at %v", c.declared.kind, c.declared.at)
}

// HistoryKey is what monitor.HistoryKey returns for the check. Editing the function keeps it, and editing a setting
// changes it, as for any built-in check.
func (c *responseFunction) HistoryKey() string {
	if c.identity == nil {
		return ""
	}
	return c.declared.ID + " " + c.identity.Key()
}

// Evaluate implements [model.Evaluator].
func (c *responseFunction) Evaluate(ctx context.Context, t check.Target, passed check.Result) check.Result {
	arguments := func(L *lua.LState, rs lua.LValue) []lua.LValue {
		c.rs.updateName(t.Name)
		if isHTTP(passed.Response) {
			return []lua.LValue{stdlib.CheckedResponse(L, passed.Response, passed.Took), rs}
		}
		return []lua.LValue{lua.LString(passed.Response.Body), rs}
	}
	result := c.rs.rt.runCheckFunction(ctx, c.declared.kind, c.rs, c.f, arguments)
	return c.withFindingsOf(passed, result)
}

func isHTTP(response *check.Response) bool { return response.Status != 0 }

// withFindingsOf adds to the result of the function what the probe has found, and the function cannot know.
func (c *responseFunction) withFindingsOf(passed, result check.Result) check.Result {
	result.Expires = passed.Expires
	if result.Outcome == check.Pass && passed.Outcome == check.Degraded {
		result.Outcome = check.Degraded
		result.Cause = passed.Cause
		result.Reason = passed.Reason
	}
	if result.Outcome == check.Degraded && passed.Outcome == check.Degraded {
		result.Advice = c.adviceWhileDegraded(result.Advice)
	}
	if result.Outcome == check.Fail {
		// The server has responded, whatever has become of a connection that the function has opened.
		result.Contact = check.Accepted
	}

	hasPassed := result.Outcome == check.Pass || result.Outcome == check.Degraded
	if !hasPassed && isHTTP(passed.Response) {
		// If the function has tried to decode the body as JSON, its reason has the note already.
		note := check.CompressionNote(passed.Response.Header().Get("Content-Encoding"))
		result.Reason = textfmt.OneLine(strings.TrimSuffix(result.Reason, note) + note)
	}
	return result
}

// adviceWhileDegraded returns the advice for a server that the probe has found degraded. The field degraded_weight wins,
// because the server has asked for fewer clients, unless the function gives it fewer still. A percentage scales the weight
// that the function sets, since the declared one may be on quite another scale.
func (c *responseFunction) adviceWhileDegraded(ofFunction check.Advice) check.Advice {
	if c.degradedWeight.Kind == check.NoAdvice || ofFunction.Kind == check.NoAdvice {
		return ofFunction
	}
	if c.degradedWeight.Kind == check.ScaleWeight && ofFunction.Kind == check.SetWeight {
		return check.Advice{Kind: check.SetWeight, Value: c.weightWith(ofFunction, c.degradedWeight)}
	}
	if c.weightWith(ofFunction) < c.weightWith(c.degradedWeight) {
		return ofFunction
	}
	return c.degradedWeight
}

// weightWith returns what advice makes of the server's declared weight.
func (c *responseFunction) weightWith(all ...check.Advice) int {
	sum := model.NewWeightSum(c.rs.dest.Weight)
	for _, advice := range all {
		sum.Add(advice)
	}
	return sum.Weight()
}
