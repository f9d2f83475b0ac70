package dashboard

import (
	"context"
	"strings"
	"testing"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/engine/status/summary"
)

func TestRolesAndVirtualServersOfKeysHold(t *testing.T) {
	b := newTestbed()
	b.View = func(_ context.Context, q summary.Query) (summary.View, error) {
		if q.Within == nil {
			return summary.View{Seen: "all"}, nil
		}
		return summary.View{Seen: "own"}, nil
	}
	whole := b.send("GET", "/v1/outlook", "", b.key("maria", false)).Body.String() // fills the cache
	const drain = `{"do": "drain", "server": "web1", "service": "s", "why": "disk", "forecast": "now"}`
	for role, want := range map[api.Role]int{api.RoleRead: 403, api.RoleReport: 403, api.RoleOperate: 200} {
		key := api.Key{Name: "ci", Role: role, Services: &[]string{"s"}, Until: time.Now().Add(time.Hour)}
		reply, _ := b.Keys.Change(t.Context(), api.KeyRequest{New: &key})
		header := "Authorization: Bearer " + reply.Secret
		if text := b.send("GET", "/v1/outlook", "", header).Body.String(); !strings.Contains(text, `"seen":"own"`) {
			t.Errorf("%s sees %s; an unlimited key sees %s", role, text, whole)
		}
		if w := b.send("POST", "/v1/order", drain, header); w.Code != want {
			t.Errorf("%s drains: %d %s", role, w.Code, w.Body)
		}
	}
	if len(b.commands) != 1 || b.commands[0].Within == nil {
		t.Errorf("obeyed %+v", b.commands)
	}
}

func TestOnlyAnOperatorsKeyClosesAndOnlyItsOwn(t *testing.T) {
	b := newTestbed()
	key := api.Key{Name: "ci", Role: api.RoleOperate, Services: &[]string{"s"}, Until: time.Now().Add(time.Hour)}
	reply, _ := b.Keys.Change(t.Context(), api.KeyRequest{New: &key})
	for _, verb := range []string{"close", "reopen"} {
		body := `{"do": "` + verb + `", "service": "s", "why": "migration", "forecast": "now"}`
		if w := b.send("POST", "/v1/order", body, b.key("wall", true)); w.Code != 403 {
			t.Errorf("%s with a read-only key: %d %s", verb, w.Code, w.Body)
		}
		b.send("POST", "/v1/order", body, "Authorization: Bearer "+reply.Secret)
	}
	if len(b.commands) != 2 || b.commands[0].Within == nil || b.commands[1].Within == nil {
		t.Errorf("obeyed %+v", b.commands)
	}
}

func TestAnyKeyGetsAForecastButOnlyOfItsOwnVirtualServers(t *testing.T) {
	b := newTestbed()
	key := api.Key{Name: "wall", Role: api.RoleRead, Services: &[]string{"s"}, Until: time.Now().Add(time.Hour)}
	reply, _ := b.Keys.Change(t.Context(), api.KeyRequest{New: &key})
	for secret, want := range map[string]int{"": 401, reply.Secret: 200} {
		if w := b.send("POST", "/v1/forecast", `{"do": "close", "service": "s"}`, "Authorization: Bearer "+secret); w.Code != want {
			t.Errorf("got %d %s, want %d", w.Code, w.Body, want)
		}
	}
	if len(b.commands) != 0 || len(b.forecasts) != 1 || b.forecasts[0].Within == nil {
		t.Errorf("obeyed %+v, and forecast %+v", b.commands, b.forecasts)
	}
}
