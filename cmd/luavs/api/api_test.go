package api

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/ha/cluster"
	"luavs/engine/model/history"
	"luavs/engine/status"
	"luavs/internal/metrics"
)

// savedKeys is a saver in memory.
type savedKeys map[string][]byte

func (s savedKeys) Recall() map[string][]byte { return s }

func (s savedKeys) Save(key string, value any) {
	if value == nil {
		delete(s, key)
		return
	}
	s[key], _ = json.Marshal(value)
}

// An apiBed is an API with the virtual servers web and hidden. All that is not of web says "hidden".
type apiBed struct {
	t       *testing.T
	keys    *Keys
	handler http.Handler
	changes int // requests that have reached the daemon
}

func newAPIBed(t *testing.T) *apiBed {
	b := &apiBed{t: t, keys: NewKeys("", savedKeys{})}
	web := history.Subject{Service: "tcp 10.0.0.1:80", Name: "web", Server: "web1", Addr: "192.168.0.1:80"}
	hidden := history.Subject{Service: "tcp 10.0.0.2:80", Name: "hidden", Server: "hidden1", Addr: "192.168.0.2:80"}
	events := &history.Log{}
	events.Add("hidden.lua", hidden, history.Down, "refused", "")
	events.Add("web.lua", web, history.Down, "refused", "") // joins that entry
	events.Did(time.Now(), "hidden.lua", hidden, "removed hidden1")
	events.Add("hidden.lua", history.Subject{}, history.Refused, "hidden.lua:1: error", "")
	all := status.Status{
		Problems: []string{"hidden.lua:1: error"},
		Share:    &cluster.Status{Problems: []string{"hidden"}, Directors: []cluster.Director{{Name: "lb2", Leads: []string{"hidden"}}}},
		Policies: []status.PolicyStatus{
			{Name: "hidden.lua", Services: []status.ServiceStatus{{Name: hidden.Name, Service: hidden.Service}}},
			{Name: "web.lua", Failures: []string{"hidden"}, Services: []status.ServiceStatus{{Name: web.Name, Service: web.Service}}},
		},
	}
	change := func(within []string) error {
		if within != nil && !slices.Contains(within, "web") {
			return errors.New("unknown server")
		}
		b.changes++
		return nil
	}
	s := &Server{
		Keys: b.keys, History: events, ServiceMetrics: namesAsMetric,
		Status:  func(context.Context) (status.Status, error) { return all, nil },
		Metrics: func(context.Context) ([]metrics.Family, error) { return namesAsMetric(status.StreamOf(all)) },
		Reload:  func(context.Context) error { return change(nil) },
		RunJob:  func(context.Context, request.Job) (status.JobRun, error) { return status.JobRun{}, change(nil) },
		Report:  func(_ context.Context, r request.Report) ([]string, error) { return nil, change(r.Within) },
		Command: func(_ context.Context, cmd request.Submission) ([]request.Result, error) {
			return nil, change(cmd.Within)
		},
	}
	b.handler = s.apiHandler()
	return b
}

func namesAsMetric(all status.Stream) ([]metrics.Family, error) {
	f := metrics.Family{Name: "services", Kind: metrics.Gauge}
	err := all.Each(func(_ *status.PolicyStatus, s status.ServiceStatus) { f.Add(1, "name", s.Name) })
	return []metrics.Family{f}, err
}

// secretOf creates a key that lasts an hour.
func secretOf(t *testing.T, keys *Keys, key Key) string {
	t.Helper()
	key.Until = time.Now().Add(time.Hour)
	reply, err := keys.Change(t.Context(), KeyRequest{New: &key})
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimPrefix(reply.URL, "#key=")
}

func (b *apiBed) key(key Key) string { return secretOf(b.t, b.keys, key) }

func (b *apiBed) send(secret, method, path, body string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	if secret != "" {
		r.Header.Set("Authorization", "Bearer "+secret)
	}
	w := httptest.NewRecorder()
	b.handler.ServeHTTP(w, r)
	return w
}

func TestEveryRouteWithEveryKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newAPIBed(t)
		expired := b.key(Key{Name: "expired", Role: RoleOperate})
		time.Sleep(time.Hour)
		revoked := b.key(Key{Name: "revoked", Role: RoleOperate})
		secrets := []string{
			b.key(Key{Name: "read", Role: RoleRead}),
			b.key(Key{Name: "report", Role: RoleReport}),
			b.key(Key{Name: "operate", Role: RoleOperate}),
			b.key(Key{Name: "web", Role: RoleOperate, Services: &[]string{"web"}}),
			b.key(Key{Name: "other", Role: RoleOperate, Services: &[]string{"mail"}}),
			b.key(Key{Name: "dashboard"}),
			expired, revoked, "",
		}
		b.keys.Change(t.Context(), KeyRequest{Revoke: "revoked"})
		columns := []string{"read", "report", "operate", "web", "other", "dashboard", "expired", "revoked", "none"}
		want := map[string][]int{
			"GET /v1/status":         {200, 200, 200, 200, 200, 403, 401, 401, 401},
			"GET /v1/outlook":        {200, 200, 200, 200, 200, 403, 401, 401, 401},
			"GET /v1/journal":        {200, 200, 200, 200, 200, 403, 401, 401, 401},
			"GET /metrics":           {200, 200, 200, 200, 200, 403, 401, 401, 401},
			"POST /v1/report":        {403, 200, 200, 200, 400, 403, 401, 401, 401},
			"POST /v1/order":         {403, 403, 200, 200, 400, 403, 401, 401, 401},
			"POST /v1/reload":        {403, 403, 403, 403, 403, 403, 401, 401, 401},
			"POST /v1/jobs/run":      {403, 403, 403, 403, 403, 403, 401, 401, 401},
			"POST /v1/jobs/cancel":   {403, 403, 403, 403, 403, 403, 401, 401, 401},
			"POST /v1/jobs/dismiss":  {403, 403, 403, 403, 403, 403, 401, 401, 401},
			"POST /v1/jobs/pause":    {403, 403, 403, 403, 403, 403, 401, 401, 401},
			"POST /v1/eval":          {403, 403, 403, 403, 403, 403, 401, 401, 401},
			"POST /v1/eval/complete": {403, 403, 403, 403, 403, 403, 401, 401, 401},
			"GET /debug/pprof/":      {403, 403, 403, 403, 403, 403, 401, 401, 401},
			"POST /v1/keys":          {403, 403, 403, 403, 403, 403, 401, 401, 401},

			"POST /v1/notifiers/tested": {403, 403, 403, 403, 403, 403, 401, 401, 401},
		}
		for _, route := range Routes() {
			codes := want[route.pattern()]
			if codes == nil {
				t.Errorf("%s is not in the table", route.pattern())
			}
			for i, code := range codes {
				b.changes = 0
				w := b.send(secrets[i], route.Method, route.Path, "{}")
				mayChange := code == http.StatusOK && route.Method == http.MethodPost
				if w.Code != code || mayChange != (b.changes > 0) {
					t.Errorf("%s with %s: %d %s after %d changes, want %d", route.pattern(), columns[i], w.Code, w.Body, b.changes, code)
				}
				if route.Needs != RoleRead {
					continue
				}
				seesHidden := slices.Contains(roles, Role(columns[i]))
				seesWeb := seesHidden || columns[i] == "web"
				if text := w.Body.String(); strings.Contains(text, "hidden") != seesHidden || strings.Contains(text, "web") != seesWeb {
					t.Errorf("%s shows %s: %s", route.pattern(), columns[i], text)
				}
			}
		}
	})
}

func TestAddingIsAPermissionOfItsOwn(t *testing.T) {
	b := newAPIBed(t)
	operator := b.key(Key{Name: "operator", Role: RoleOperate, Services: &[]string{"web"}})
	scaler := b.key(Key{Name: "scaler", Role: RoleRead, Networks: &[]netip.Prefix{netip.MustParsePrefix("192.168.0.0/24")}})
	for _, tt := range []struct {
		secret, body string
		want         int
	}{
		{operator, `{"do": "add", "server": "192.168.0.5"}`, 403},
		{operator, `{"do": "remove", "server": "192.168.0.5"}`, 403},
		{operator, `{"do": "yield", "server": "public"}`, 403},
		{scaler, `{"do": "add", "server": "192.168.0.5"}`, 200},
		{scaler, `{"do": "remove", "server": "192.168.0.5:80"}`, 200},
		{scaler, `{"do": "add", "server": "[::ffff:192.168.0.5]:80"}`, 200},
		{scaler, `{"do": "add", "server": "192.168.1.5:80"}`, 403},
		{scaler, `{"do": "remove", "server": "web1"}`, 403},
		{scaler, `{"do": "remove", "server": "192.168.0.5", "servers": ["192.168.1.5"]}`, 403},
		{scaler, `{"do": "drain", "server": "192.168.0.5"}`, 403},
	} {
		if w := b.send(tt.secret, "POST", "/v1/order", tt.body); w.Code != tt.want {
			t.Errorf("%s: %d %s, want %d", tt.body, w.Code, w.Body, tt.want)
		}
	}
}

func TestOneRateLimitLocksOutNobodyElse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newAPIBed(t)
		busy, quiet := b.key(Key{Name: "busy", Role: RoleRead}), b.key(Key{Name: "quiet", Role: RoleRead})
		code := func(secret string) int { return b.send(secret, "GET", "/v1/journal", "").Code }
		for _, tt := range []struct {
			secret      string
			burst, code int
		}{{"wrong", strangerBurst, 401}, {busy, keyBurst, 200}} {
			for range tt.burst {
				if got := code(tt.secret); got != tt.code {
					t.Fatalf("within the burst: %d, want %d", got, tt.code)
				}
			}
			if own, other := code(tt.secret), code(quiet); own != 429 || other != 200 {
				t.Errorf("after the burst: %d, and %d for another key", own, other)
			}
			time.Sleep(time.Second)
			if got := code(tt.secret); got != tt.code {
				t.Errorf("a second later: %d, want %d", got, tt.code)
			}
		}
	})
}

func TestKeysWithARoleSurviveARestart(t *testing.T) {
	saved := savedKeys{}
	keys := NewKeys("", saved)
	limited := secretOf(t, keys, Key{Name: "ci", Role: RoleReport, Services: &[]string{"web"}})
	plain := secretOf(t, keys, Key{Name: "maria"})
	if saved[hashOf(limited)] != nil || saved[hashOf(plain)] == nil {
		t.Error("want only the dashboard key to be saved under its bare hash")
	}
	key, valid := NewKeysWithoutDashboard(saved).Find(limited)
	if !valid || !key.SeeOnly || key.Permissions() != "may report in web" {
		t.Errorf("after a restart: %+v, valid: %v", key, valid)
	}
}

func TestInvalidKeysAreNotCreated(t *testing.T) {
	for _, key := range []Key{
		{Role: RoleRead},
		{Name: "ci", Role: SocketOnly},
		{Name: "ci", Services: &[]string{"web"}},
		{Name: "ci", Role: RoleOperate, SeeOnly: true},
		{Name: "ci", Role: RoleRead, Services: &[]string{}},
		{Name: "ci", Role: RoleRead, Networks: &[]netip.Prefix{{}}},
	} {
		if reply, err := NewKeys("", savedKeys{}).Change(t.Context(), KeyRequest{New: &key}); err == nil || len(reply.Keys) > 0 {
			t.Errorf("%+v was created", key)
		}
	}
}
