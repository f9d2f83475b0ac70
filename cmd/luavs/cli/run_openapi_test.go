package cli_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"

	"luavs/cmd/luavs/api"
	"luavs/internal/testkit/etcdtest"
	"luavs/internal/testkit/servertest"
)

// These tests are not in package e2e, because the validator takes long to initialise, and each luavs that a test
// starts there would pay for that.

// richPolicy fills most parts of the status. Its argument is an address that refuses connections.
const richPolicy = `virtual_server "10.0.0.1:80" {
  name = "shop", check = check.ttl { ttl = "1h", initial = "up" },
  policy = policy.standard { quorum = 1, sorry_server = "127.77.1.9:80" },
  real_server "127.77.1.1:80" { name = "web1" }, real_server "127.77.1.2:80" { name = "web2" },
  real_server "127.77.1.3:80" { name = "web3" },
}
virtual_server "10.0.0.2:80" {
  name = "listed", check = check.tcp { every = "100ms", timeout = "30s" },
  servers_from = source.lua { id = "inventory", every = "1h", function() return { { addr = %q, tags = { rack = "a", slot = 7 } } } end },
}
vrrp "web" { interface = "eth0", id = 51, addresses = { "10.0.0.1" } }
vrrp "bare" { interface = "eth0", id = 52 }
cron("0 0 29 2 *", { name = "good", once = false }, function() end)
cron("0 0 29 2 *", { name = "bad", once = false }, function() error "no luck" end)
window { cron = "* * * * *", duration = "1h" }
`

func TestResponsesMatchOpenAPI(t *testing.T) {
	servertest.Installed(t, "etcd-server")
	source := fmt.Sprintf(richPolicy, servertest.Port(t))
	api := servertest.Port(t).String()
	socket, policy := startDaemon(t, source, 3, "--dashboard", servertest.Port(t).String(),
		"--api", api, "--allow-address", "10.0.0.1", "--director", "lb1", "--share", "etcd="+etcdtest.Etcd(t, "http", ""), "--share", "insecure=true")
	local := checkedClient{t: t, file: strictOpenAPI(t), url: "http://luavs", client: socketClient(socket)}
	tomorrow := time.Now().Add(24 * time.Hour).Format(time.RFC3339)

	local.expect("GET /v1/status?explain=true", "", 200, `"decision"`)
	local.expect("POST /v1/keys", `{}`, 200, `"keys":null`)
	local.expect("POST /v1/keys", `{"new": {"name": "maria", "see_only": true, "until": "`+tomorrow+`"}}`, 200, "#key=")
	local.expect("POST /v1/keys", `{"revoke": "nobody"}`, 400, "nobody")
	local.expect("POST /v1/report", `{"server": "web1", "outcome": "degraded", "weight": "50%", "text": "slow"}`, 200, "127.77.1.1:80")
	local.expect("POST /v1/report", `{"server": "web2", "outcome": "pass", "service": "shop"}`, 200, "127.77.1.2:80")
	local.expect("POST /v1/report", `{"server": "web3", "outcome": "fail"}`, 200, "127.77.1.3:80")
	local.expect("POST /v1/report", `{"server": "web1", "outcome": "fine"}`, 400, "fine")
	local.await("GET /v1/status", `"quorum":"gained"`)
	local.expect("POST /v1/order", `{"do": "drain", "servers": ["web2"], "deadline": "1h", "for": "2h", "owner": "ci"}`, 200, `"draining"`)
	local.expect("POST /v1/order", `{"do": "maintenance", "server": "web2", "why": "disk"}`, 200, `"maintenance"`)
	local.expect("POST /v1/order", `{"do": "drain", "server": "web1", "keep": "1"}`, 409, "shop")
	local.expect("POST /v1/order", `{"do": "drain", "server": "web1"}`, 200, `"warning"`)
	local.expect("POST /v1/order", `{"do": "add", "server": "127.77.1.4:80", "service": "shop", "name": "web4", "weight": 2}`, 200, "127.77.1.4:80")
	local.expect("POST /v1/report", `{"server": "web4", "outcome": "pass"}`, 200, "127.77.1.4:80")
	local.expect("POST /v1/order", `{"do": "yield", "server": "web", "why": "kernel"}`, 200, `"servers":null`)
	local.expect("POST /v1/order", `{"do": "drain", "server": "nobody"}`, 400, "nobody")
	local.expect("POST /v1/order", `{"colour": "red"}`, 400, "colour")
	local.expect("POST /v1/order", `{"why": "`+strings.Repeat("x", 64<<10)+`"}`, 400, "too large")
	local.expect("POST /v1/jobs/run", `{"name": "good"}`, 200, `"ok"`)
	local.expect("POST /v1/jobs/run", `{"name": "bad"}`, 200, "no luck")
	local.expect("POST /v1/jobs/run", `{"name": "ugly"}`, 400, "ugly")
	local.expect("POST /v1/eval", `{"code": "after('1h', print), nil, {}"}`, 200, `"values"`)
	local.expect("POST /v1/eval", `{"code": "error 'no luck'"}`, 200, `"error"`)
	local.expect("POST /v1/eval/complete", `{"code": "services."}`, 200, `"shop"`)
	local.expect("GET /v1/outlook", "", 200, `"due"`, `"windows"`)
	local.expect("POST /v1/jobs/cancel", `{"name": "eval:1"}`, 200, `"after"`)
	local.expect("POST /v1/jobs/pause", `{"names": ["good"], "for": "1h", "why": "incident"}`, 200, `"until"`)
	local.expect("POST /v1/jobs/pause", `{"names": ["good"]}`, 400, "duration")
	local.expect("POST /v1/jobs/dismiss", `{}`, 200, "")
	local.expect("POST /v1/notifiers/tested", `{"id": "none"}`, 400, "no active policy has the notifier")
	local.expect("POST /v1/reload", "", 200, `"errors":[]`)
	if err := os.WriteFile(policy, []byte("broken("), 0o644); err != nil {
		t.Fatal(err)
	}
	local.expect("POST /v1/reload", "", 200, "policy.lua")

	for _, key := range []string{"returned_weight", "yield", "votes", "last_success", "tags", "other_marks", "cluster_drain", "advice", "quorum"} {
		local.await("GET /v1/status?explain=true", `"`+key+`"`)
	}
	local.expect("GET /v1/status?find=nothing&trouble=true&brief=true", "", 200, `"services":[]`)
	local.expect("GET /v1/outlook?service=tcp+10.0.0.1:80&sort=name&limit=1&events=5", "", 200, `"seen"`, `"more":1`)
	local.expect("GET /v1/outlook?find=shop&trouble=true", "", 200, `"troubles"`)
	local.expect("GET /v1/journal", "", 200, `"subjects"`, `"did"`, `"by"`)
	local.expect("GET /v1/journal?service=tcp+10.0.0.1:80&server=127.77.1.3:80&since=1&after=1&limit=9", "", 200, `"outages"`)
	local.expect("GET /metrics", "", 200, "luavs_")

	foreign := local
	foreign.url = "http://example.org" // only the Host header: the client connects to the socket
	foreign.expect("GET /v1/status", "", 403)

	checkResponsesWithKeys(local, "http://"+api, tomorrow)
}

// Go writes a nil list as null, which the file must then allow.
func TestEmptyResponsesMatchOpenAPI(t *testing.T) {
	socket, policy := startDaemon(t, `virtual_server "10.0.0.1:80" { real_server "127.77.1.1:80" }`, 1)
	local := checkedClient{t: t, file: strictOpenAPI(t), url: "http://luavs", client: socketClient(socket)}
	if err := os.Remove(policy); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(filepath.Dir(policy), "idle.lua"), []byte(`every("1h", function() end)`), 0o644); err != nil {
		t.Fatal(err)
	}
	local.expect("POST /v1/reload", "", 200, `"errors":[]`)
	local.await("GET /v1/outlook", `"rows":[]`)
	local.expect("GET /v1/status", "", 200, `"services":[]`)
	local.expect("GET /v1/journal?server=nobody", "", 200, `"entries":[]`)
}

// checkResponsesWithKeys covers what only the API address sends: refusals, and the reduced responses for a limited key.
func checkResponsesWithKeys(local checkedClient, url, expiry string) {
	stranger := checkedClient{t: local.t, file: local.file, url: url, client: http.DefaultClient}
	withKey := func(fields string) checkedClient {
		var reply api.KeyReply
		text := local.expect("POST /v1/keys", `{"new": {"name": "ci", "until": "`+expiry+`", `+fields+`}}`, 200)
		if err := json.Unmarshal([]byte(text), &reply); err != nil {
			local.t.Fatal(err)
		}
		holder := stranger
		holder.secret = reply.Secret
		return holder
	}
	reader := withKey(`"role": "read", "services": ["shop"]`)
	misdirected := withKey(`"role": "read", "services": ["missing"]`)
	for _, route := range api.Routes() {
		line := route.Method + " " + route.Path
		stranger.expect(line, "", 401)
		if route.Needs != api.RoleRead {
			reader.expect(line, "{}", 403)
			continue
		}
		reader.expect(line, "", 200, "shop")
		misdirected.expect(line, "", 200)
	}

	operator := withKey(`"role": "operate", "networks": ["127.77.2.0/24"]`)
	operator.expect("POST /v1/order", `{"do": "add", "server": "127.77.2.1:80", "service": "shop"}`, 200, "127.77.2.1:80")
	operator.expect("POST /v1/order", `{"do": "add", "server": "127.77.3.1:80", "service": "shop"}`, 403)

	for range 10_000 {
		if response, _ := stranger.send("GET /v1/status", ""); response.StatusCode == http.StatusTooManyRequests {
			return
		}
	}
	local.t.Error("the rate limit never applied")
}

// strictOpenAPI returns the OpenAPI file, changed to reject unknown keys. The file itself allows them,
// because clients must.
func strictOpenAPI(t *testing.T) *openapi3.T {
	t.Helper()
	file, err := openapi3.NewLoader().LoadFromFile("../../../docs/openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, schema := range file.Components.Schemas {
		schema.Value.AdditionalProperties.Has = new(false)
	}
	return file
}

func socketClient(socket string) *http.Client {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", socket)
	}
	return &http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}
}

// A checkedClient validates its exchanges against the OpenAPI file.
type checkedClient struct {
	t      *testing.T
	file   *openapi3.T
	client *http.Client
	url    string
	secret string // empty: no key
}

// expect sends a request such as "GET /v1/status", and returns the response, which must have a status and
// contain some parts.
func (c checkedClient) expect(line, body string, status int, parts ...string) string {
	c.t.Helper()
	response, text := c.send(line, body)
	if response.StatusCode != status {
		c.t.Fatalf("%s %.200s: status %d, want %d: %s", line, body, response.StatusCode, status, text)
	}
	for _, part := range parts {
		if !strings.Contains(text, part) {
			c.t.Errorf("%s %.200s: the response lacks %s: %s", line, body, part, text)
		}
	}
	return text
}

// await repeats a request without a body until its response contains a part.
func (c checkedClient) await(line, part string) {
	c.t.Helper()
	servertest.Await(c.t, func() error {
		text := c.expect(line, "", http.StatusOK)
		return servertest.Want(strings.Contains(text, part), "%s: the response lacks %s: %s", line, part, text)
	})
}

func (c checkedClient) send(line, body string) (*http.Response, string) {
	c.t.Helper()
	method, path, _ := strings.Cut(line, " ")
	request, err := http.NewRequestWithContext(c.t.Context(), method, c.url+path, strings.NewReader(body))
	if err != nil {
		c.t.Fatal(err)
	}
	request.Header.Set("Content-Type", "application/json")
	if c.secret != "" {
		request.Header.Set("Authorization", "Bearer "+c.secret)
	}
	response, err := c.client.Do(request)
	if err != nil {
		c.t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		c.t.Fatal(err)
	}
	request.Body = io.NopCloser(strings.NewReader(body))
	if err := c.validate(request, response, text); err != nil {
		c.t.Fatalf("%s, status %d: correct docs/openapi.yaml: %.2000v", line, response.StatusCode, err)
	}
	return response, string(text)
}

// validate checks a response, and also its request if the daemon has accepted that.
func (c checkedClient) validate(request *http.Request, response *http.Response, text []byte) error {
	item := c.file.Paths.Value(request.URL.Path)
	if item == nil || item.GetOperation(request.Method) == nil {
		return errors.New("add the route")
	}
	options := &openapi3filter.Options{IncludeResponseStatus: true, AuthenticationFunc: openapi3filter.NoopAuthenticationFunc}
	route := &routers.Route{Spec: c.file, PathItem: item, Operation: item.GetOperation(request.Method)}
	sent := &openapi3filter.RequestValidationInput{Request: request, Route: route, Options: options}
	if response.StatusCode == http.StatusOK {
		if err := openapi3filter.ValidateRequest(c.t.Context(), sent); err != nil {
			return err
		}
	}
	received := &openapi3filter.ResponseValidationInput{
		RequestValidationInput: sent, Status: response.StatusCode, Header: response.Header, Options: options,
	}
	return openapi3filter.ValidateResponse(c.t.Context(), received.SetBodyBytes(text))
}
