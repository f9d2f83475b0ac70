package library_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
)

// Each story begins after the first attempt to repair a discovered server, and ends with a failure. The attempt that
// follows is the first again only if the server was listed and healthy for the time in settle, or is another server.
func TestARemedyDoesNotTakeAbsenceForHealth(t *testing.T) {
	// The store holds the server's state, so that a reload keeps it.
	const template = `
on("down", remedy { per = %q, within = "10m", settle = "1m", backoff = "20s", grace = "1s", function(ev)
  store.set("attempt", ev.attempt)
end })
virtual_server "10.0.0.1:80" {
  check = check.lua { every = "1s", fall = 1, rise = 1, function(rs)
    return rs.name == "other" or store.get "health" == "healthy"
  end },
  servers_from = source.lua { every = "1s", function()
    local list = { { "192.168.0.2:80", name = "other" } }
    if store.get "state" ~= "absent" then list[2] = { "192.168.0.1:80", name = store.get("name", "web1") } end
    return list
  end },
}`
	for _, tt := range []struct{ per, story, wantAttempt string }{
		{"server", "absent 90s", "2"},
		{"machine", "absent 90s", "2"},
		{"server", "absent 90s, reload, absent 10s", "2"},
		{"server", "absent 90s, healthy 30s", "2"},
		{"server", "healthy 30s, absent 90s", "2"},
		{"server", "absent 90s, healthy 30s, absent 90s", "2"},
		{"server", "absent 90s, healthy 90s", "1"},
		{"server", "absent 90s, reload, absent 10s, healthy 90s", "1"},
		{"server", "healthy 90s, absent 90s", "1"},
		{"server", "absent 5s, healthy 90s, absent 90s", "1"},
		{"server", "absent 90s, rename", "1"},
		{"server", "absent 90s, rename, healthy 30s", "1"},
		{"server", "absent 10m", "1"},
	} {
		t.Run(tt.per+": "+tt.story, func(t *testing.T) {
			policy := fmt.Sprintf(template, tt.per)
			policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
				play := func(story string) {
					for step := range strings.SplitSeq(story, ", ") {
						playAbsenceStep(t, l, policy, step)
					}
				}
				play("healthy 10s, failing 10s")
				l.ExpectLua("the attempt before the story", `return store.get "attempt"`, "1")
				l.RunLua(`store.delete "attempt"`)

				play(tt.story + ", failing 10s")

				l.ExpectLua("the attempt after the story", `return store.get "attempt"`, tt.wantAttempt)
			})
		})
	}
}

// playAbsenceStep plays "reload", "rename", or a state of the server and its duration, such as "absent 90s".
func playAbsenceStep(t *testing.T, l *policytest.Live, policy, step string) {
	switch step {
	case "reload":
		l.Load(policy)
	case "rename":
		l.RunLua(`store.set("name", "web2")`)
	default:
		state, text, _ := strings.Cut(step, " ")
		duration, err := time.ParseDuration(text)
		if err != nil {
			t.Fatal(err)
		}
		l.RunLua(fmt.Sprintf(`store.set("state", %q)`, state))
		if state != "absent" {
			l.RunLua(fmt.Sprintf(`store.set("health", %q)`, state))
		}
		l.Advance(duration)
	}
}
