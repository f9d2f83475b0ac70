//go:build !mutate

package notify_test

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/internal/testkit/doctest"
)

// A pagerDutyEvent is a request to PagerDuty's Events API v2.
type pagerDutyEvent struct {
	RoutingKey string `json:"routing_key"`
	Action     string `json:"event_action"`
	DedupKey   string `json:"dedup_key"`
	Payload    pagerDutyPayload
}

type pagerDutyPayload struct{ Summary, Severity, Source, Group, Component, Class string }

// awaitPagerDutyEvent lets three minutes pass, and returns the only event that was accepted. It checks the action, and
// the keys that every event needs.
func awaitPagerDutyEvent(t *testing.T, pagerDuty *receiver, wantAction string) pagerDutyEvent {
	t.Helper()
	advance(3 * time.Minute)

	event := takeOnlyBody[pagerDutyEvent](t, pagerDuty)
	if event.Action != wantAction {
		t.Fatalf("got the action %q, want %q", event.Action, wantAction)
	}
	if event.RoutingKey == "" {
		t.Errorf("got %+v, want a routing key", event)
	}
	if event.DedupKey == "" {
		t.Errorf("got %+v, want a deduplication key", event)
	}
	return event
}

func TestThePagerDutyRecipeDescribesAnOutage(t *testing.T) {
	recipe := doctest.Snippet(t, "reference/notify.md", "pagerduty")
	synctest.Test(t, func(t *testing.T) {
		pagerDuty := &receiver{}
		d := startDirector(t, pagerDuty.mocks(), shopWithoutSpare("web1")+recipe)

		d.fail("web1")
		got := awaitPagerDutyEvent(t, pagerDuty, "trigger").Payload

		if got.Source == "" {
			t.Errorf("got %+v, want the name of the host as its source", got)
		}
		if !strings.HasPrefix(got.Summary, "shop has no server in rotation") {
			t.Errorf("got the summary %q, want the outage", got.Summary)
		}
		want := pagerDutyPayload{
			Summary:  got.Summary,
			Severity: "critical",
			Source:   got.Source,
			Group:    "shop",
			Class:    "service-affected",
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("payload (-want +got):\n%s", diff)
		}
	})
}

func TestThePagerDutyRecipeKeepsOneIncidentForEachServer(t *testing.T) {
	recipe := doctest.Snippet(t, "reference/notify.md", "pagerduty")
	recipe = strings.Replace(recipe, `min_severity = "critical",`, "", 1)
	rejectWeb1 := func(r receivedRequest) int {
		if strings.Contains(r.body, "web1") {
			return http.StatusBadRequest
		}
		return http.StatusOK
	}

	synctest.Test(t, func(t *testing.T) {
		pagerDuty := &receiver{statusFor: rejectWeb1}
		d := startDirector(t, pagerDuty.mocks(), shop("web1", "web2")+recipe)

		// The rejected event for web1 neither blocks nor repeats the one for web2.
		d.fail("web1", "web2")
		web2Down := awaitPagerDutyEvent(t, pagerDuty, "trigger")

		// By now the notifier has dropped the event for web1, and it takes a reload to try again.
		pagerDuty.acceptAll()
		d.reload(shop("web1", "web2") + recipe)
		web1Down := awaitPagerDutyEvent(t, pagerDuty, "trigger")
		if web1Down.DedupKey == web2Down.DedupKey {
			t.Errorf("got the key %q for both servers, want different keys", web1Down.DedupKey)
		}

		d.restart(shop("web1", "web2") + recipe)
		d.repair("web2")
		web2Up := awaitPagerDutyEvent(t, pagerDuty, "resolve")
		if web2Up.DedupKey != web2Down.DedupKey {
			t.Errorf("got the key %q for the recovery of web2, want %q", web2Up.DedupKey, web2Down.DedupKey)
		}

		d.reload(shop("web2") + recipe)
		web1Removed := awaitPagerDutyEvent(t, pagerDuty, "resolve")
		if web1Removed.DedupKey != web1Down.DedupKey {
			t.Errorf("got the key %q for the removal of web1, want %q", web1Removed.DedupKey, web1Down.DedupKey)
		}
	})
}

// A teamsMessage is a request to a workflow of Microsoft Teams, with an Adaptive Card.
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

// outline returns the elements of a message, each on a line of its own and indented by its depth.
func (m teamsMessage) outline() string {
	lines := []string{m.Type}
	for _, attachment := range m.Attachments {
		card := attachment.Content
		lines = append(lines, " "+attachment.ContentType, "  "+card.Type+" "+card.Version)
		for _, block := range card.Body {
			lines = append(lines, "   "+block.Type)
			for _, inline := range block.Inlines {
				lines = append(lines, "    "+inline.Type+" "+inline.Text)
			}
		}
	}
	return strings.Join(lines, "\n")
}

func TestTheTeamsRecipeSendsACardWithoutMarkup(t *testing.T) {
	recipe := doctest.Snippet(t, "reference/notify.md", "teams")
	synctest.Test(t, func(t *testing.T) {
		teams := &receiver{}
		d := startDirector(t, teams.mocks(), shop("web1")+recipe)

		d.fail("web1")
		advance(time.Minute)

		got := takeOnlyBody[teamsMessage](t, teams).outline()
		wantContains(t, got, `message
 application/vnd.microsoft.card.adaptive
  AdaptiveCard 1.2
   RichTextBlock
    TextRun LuaVS on `)
		// A TextRun shows Markdown as it is, but it would evaluate {{DATE(...)}}, so the recipe separates the braces.
		wantContains(t, got, `
   RichTextBlock
    TextRun web1 in shop down: [click](http://example.org) <at>all</at> { { DATE(`)
	})
}

func TestThePagerDutyRecipeOpensNoAlertForANote(t *testing.T) {
	recipe := doctest.Snippet(t, "reference/notify.md", "pagerduty")
	synctest.Test(t, func(t *testing.T) {
		pagerDuty := &receiver{}
		policy := shopWithoutSpare("web1") + "local page = " + recipe + `on("start", function() page "vrrp web is master" end)`
		d := startDirector(t, pagerDuty.mocks(), policy)

		d.fail("web1")

		if got := awaitPagerDutyEvent(t, pagerDuty, "trigger").Payload.Class; got != "service-affected" {
			t.Errorf("got an alert of the class %q", got)
		}
	})
}

// PagerDuty ignores an event during a maintenance window, so only a later one can open the incident.
func TestThePagerDutyRecipeRepeatsAnOpenOutage(t *testing.T) {
	recipe := doctest.Snippet(t, "reference/notify.md", "pagerduty")
	synctest.Test(t, func(t *testing.T) {
		pagerDuty := &receiver{}
		d := startDirector(t, pagerDuty.mocks(), shopWithoutSpare("web1")+recipe)
		d.fail("web1")
		first := awaitPagerDutyEvent(t, pagerDuty, "trigger")

		advance(27 * time.Minute)

		if again := awaitPagerDutyEvent(t, pagerDuty, "trigger"); again.DedupKey != first.DedupKey {
			t.Errorf("got the key %q, want %q again", again.DedupKey, first.DedupKey)
		}
	})
}
