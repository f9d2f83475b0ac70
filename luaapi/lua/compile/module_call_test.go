package compile

import (
	"fmt"
	"testing"
)

func TestAModuleCallHasOnlyItsLiteralArguments(t *testing.T) {
	for code, want := range map[string]string{
		`exec.run { "ssh", "web1", user = "deploy" }`: "[{ssh map[user:deploy]}]",
		`exec.run([[ssh]], { "web1", user = name })`:  "[{ssh map[user:]}]",
		`exec.run("ssh" .. version)`:                  "[{ map[]}]",
		`exec.run "s\115h"`:                           "[{ map[]}]",
		`exec.run [=[ssh]=]`:                          "[{ map[]}]",
		`exec.run({ "ssh" } and other)`:               "[{ map[]}]",
		`exec.start "ssh"`:                            "[]",
	} {
		if got := fmt.Sprint(chunkOf(t, code).ModuleCalls(1, "exec.run")); got != want {
			t.Errorf("%s: got %s, want %s", code, got, want)
		}
	}
}
