package simulate

import (
	"regexp"
	"strings"
	"testing"
)

func TestAStepWithoutEffectGetsARemark(t *testing.T) {
	const policy = `virtual_server "10.0.0.1:80" { check = check.http { path = "/ready", port = 9000 }, real_server "192.168.0.1:80" { name = "a" } }
notify.webhook { url = "https://chat/", verify = false, body = function(m) return m end }`
	for story, want := range map[string]string{
		`t:server("a"):fails("x", "/raedy")`:                         `^fails: no check of a has "/raedy" in its name; it has .*/ready`,
		`t:server("a"):fails("x", "/ready")`:                         `^$`,
		`t:server("192.168.0.1:8080"):dies()`:                        `^t:server: no server, check or call has used 192.168.0.1:8080`,
		`t:server("192.168.0.1:9000"):dies()`:                        `^$`,
		`t:server("192.168.0.1"):dies()`:                             `^$`,
		`t:server("192.168.0.1:9001"):dies() t:edit("9000", "9001")`: `^$`,
		`t:edit("return m", "") t:server("a"):dies()`:                `^notify.webhook .* has sent nothing: body: want a table`,
		`t:answer("http.post", {}, { expires = 0 }) t:server("a"):dies() t:wait "2m" t:expect_no_problem "notifier-failed"`: `^$`,
	} {
		r := runStory(t, policy, `t:load "p.lua" `+story+` t:wait "2m"`)
		if got := strings.Join(r.Remarks, "\n"); !regexp.MustCompile(want).MatchString(got) || len(r.Gaps) > 0 {
			t.Errorf("%s\ngot %q and the gaps %q, want only %s", story, got, r.Gaps, want)
		}
	}
}
