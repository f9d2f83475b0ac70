package stdlib

import (
	"fmt"
	"testing"
)

func TestExpressionsAreBounded(t *testing.T) {
	cache := expressions{}
	for i := range 3 * maxCompiled {
		if _, err := cache.compile(fmt.Sprint(i)); err != nil {
			t.Fatal(err)
		}
		if len(cache) > maxCompiled {
			t.Fatalf("%d expressions are kept, want at most %d", len(cache), maxCompiled)
		}
	}
	before := len(cache)
	if _, err := cache.compile(fmt.Sprint(3*maxCompiled - 1)); err != nil || len(cache) != before {
		t.Errorf("an expression is not used again: %v", err)
	}
}
