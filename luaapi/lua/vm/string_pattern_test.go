package vm

import (
	"errors"
	"testing"
	"time"
)

func TestBudgetEndsAPattern(t *testing.T) {
	v, _ := printer(t, Options{LoadBudget: 20 * time.Millisecond})
	err := v.RunMain(t.Context(), compileScript(t, `local s = ("a"):rep(9000):find("(.-)(.-)(.-)%1%2%3b")`))
	if !errors.Is(err, ErrBudget) {
		t.Errorf("gives %v, want ErrBudget", err)
	}
}
