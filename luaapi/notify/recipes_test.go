//go:build !mutate

package notify_test

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/docs"
)

// A pagerDutyEvent has fields of the Events API v2.
type pagerDutyEvent struct {
	RoutingKey string `json:"routing_key"`
	Action     string `json:"event_action"`
	Key        string `json:"dedup_key"`
	Payload    struct{ Summary, Severity, Source, Group, Component, Class string }
}

func TestPagerDutyRecipe(t *testing.T) {
	recipe := docs.Snippet(t, "reference/notify.md", "pagerduty")
	synctest.Test(t, func(t *testing.T) {
		s := &receiver{respond: func(w http.ResponseWriter, _ *http.Request, body string) {
			if strings.Contains(body, "web1") {
				w.WriteHeader(http.StatusBadRequest)
			}
		}}
		d := newDirector(t, s.world(), shop("web1", "web2")+recipe)
		expectOne := func(action string) pagerDutyEvent {
			t.Helper()
			pass(3 * time.Minute)
			got := accepted[pagerDutyEvent](t, s)
			if len(got) != 1 {
				t.Fatalf("got %+v, want one event", got)
			}
			if got[0].Action != action {
				t.Fatalf("got the action %q, want %q", got[0].Action, action)
			}
			if got[0].RoutingKey == "" || got[0].Key == "" {
				t.Fatalf("got %+v, want both of its keys", got[0])
			}
			return got[0]
		}
		d.fail("web1", "web2")
		web2 := expectOne("trigger") // the rejected event neither blocks nor repeats it
		wantIn(t, web2.Payload, "web2 in shop down: "+hostile+" warning ")
		wantIn(t, web2.Payload, " shop web2 server-down")
		s.respondWith(nil)
		d.reload(shop("web1", "web2") + recipe) // it was dropped by now
		web1 := expectOne("trigger")
		if web1.Key == web2.Key || web1.Payload.Source == "" {
			t.Errorf("got %+v and %+v, want different keys and a source", web1, web2)
		}

		d.restart(shop("web1", "web2") + recipe)
		d.mend("web2")
		wantIn(t, expectOne("resolve").Key, web2.Key)
		d.reload(shop("web2") + recipe)
		wantIn(t, expectOne("resolve").Key, web1.Key)
	})
}

// A teamsMessage has fields of a Workflows request with an Adaptive Card.
type teamsMessage struct {
	Type        string
	Attachments []struct {
		ContentType string
		Content     struct {
			Type, Version string
			Body          []struct {
				Type    string
				Inlines []struct{ Type, Text, Weight string }
			}
		}
	}
}

func TestTeamsRecipe(t *testing.T) {
	recipe := docs.Snippet(t, "reference/notify.md", "teams")
	synctest.Test(t, func(t *testing.T) {
		s := &receiver{}
		newDirector(t, s.world(), shop("web1")+recipe).fail("web1")
		pass(time.Minute)
		got := accepted[teamsMessage](t, s)
		wantIn(t, got,
			"[{message [{application/vnd.microsoft.card.adaptive {AdaptiveCard 1.2 [{RichTextBlock [{TextRun LuaVS on ")
		wantIn(t, got, "{RichTextBlock [{TextRun web1 in shop down: [click](http://example.org) <at>all</at> { { DATE(")
	})
}
