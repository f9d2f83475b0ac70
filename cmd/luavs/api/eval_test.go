package api

import (
	"context"
	"slices"
	"testing"

	"luavs/engine/control/request"
)

func TestEvalPassesOnThePrintedLinesAndTheResult(t *testing.T) {
	lines := []string{"first", "", "last"}
	echo := func(_ context.Context, r request.Eval, printLine func(string)) (request.EvalResult, error) {
		for _, line := range lines {
			printLine(line)
		}
		return request.EvalResult{Values: []any{r.Code}}, nil
	}
	client := serve(t, &Server{Eval: echo})
	var printed []string
	collect := func(line string) { printed = append(printed, line) }

	result, err := client.Eval(t.Context(), request.Eval{Code: "x"}, collect)

	if err != nil || !slices.Equal(result.Values, []any{"x"}) {
		t.Errorf("got %+v and the error %v, want the value x", result, err)
	}
	if !slices.Equal(printed, lines) {
		t.Errorf("got the lines %q, want %q", printed, lines)
	}
}
