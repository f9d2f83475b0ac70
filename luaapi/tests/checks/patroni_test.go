package checks_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/internal/testkit/etcdtest"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
)

func patroniCheck(role string, api netip.AddrPort) string {
	return fmt.Sprintf(`check.patroni { role = %q, port = %d }`, role, api.Port())
}

// fakePatroni returns the address of an API that gives one response to every request.
func fakePatroni(t *testing.T, status int, body string) netip.AddrPort {
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		io.WriteString(w, body)
	}))
	t.Cleanup(api.Close)
	return netip.MustParseAddrPort(api.Listener.Addr().String())
}

func TestPatroniTellsAStandbyFromAFailure(t *testing.T) {
	running := func(role string) string { return fmt.Sprintf(`{"state": "running", "role": %q}`, role) }
	tests := map[string]struct {
		role        string
		status      int
		body        string
		want        string
		wantStandby bool
	}{
		"a primary":                  {"primary", 200, running("primary"), "pass", false},
		"a master":                   {"primary", 200, running("master"), "pass", false},
		"a replica":                  {"primary", 503, running("replica"), "fail verdict", true},
		"a read-only leader":         {"primary", 200, running("replica"), "fail verdict", true},
		"a primary without the lock": {"primary", 503, running("primary"), "fail status", false},
		"the primary in a read VIP":  {"replica", 503, running("primary"), "fail verdict", true},
		"a stopped server":           {"primary", 503, `{"state": "stopped", "role": "replica"}`, "fail status", false},
		"a web server":               {"any", 200, "<html>", "fail protocol", false},
		"a missing path":             {"any", 404, "", "fail protocol", false},
	}
	for name, tt := range tests {
		api := fakePatroni(t, tt.status, tt.body)

		result := loadAndRunCheck(t, closedPort, patroniCheck(tt.role, api))

		policytest.ExpectPrefix(t, name, describeResult(result), tt.want)
		if result.Standby != tt.wantStandby {
			t.Errorf("%s: Standby is %v, want %v", name, result.Standby, tt.wantStandby)
		}
	}
}

func TestAStandbyLeaderGetsReadsUnlessItsTagExcludesIt(t *testing.T) {
	for fields, wantReads := range map[string]bool{
		`"role": "standby_leader"`:                                  true,
		`"role": "standby_leader", "tags": {"noloadbalance": true}`: false,
		`"role": "replica"`:                                         false,
	} {
		api := fakePatroni(t, http.StatusServiceUnavailable, `{"state": "running", `+fields+`}`)

		result := loadAndRunCheck(t, closedPort, patroniCheck("replica", api))

		policytest.ExpectPrefix(t, fields, describeResult(result), "pass")
		keepsWeight := result.Advice == check.Advice{}
		if keepsWeight != wantReads {
			t.Errorf("%s: got the advice %v, want reads: %v", fields, result.Advice, wantReads)
		}
	}
}

func TestPatroniIsAskedOnItsOwnPort(t *testing.T) {
	got := policytest.DeclaredCheck(t, `check.patroni {}`).ID
	want := policytest.DeclaredCheck(t, `check.patroni { port = 8008 }`).ID
	if got != want {
		t.Errorf("got the check %q, want %q", got, want)
	}
}

func TestAPolicyKeepsItsOwnCheckNamedPatroni(t *testing.T) {
	const own = `(function() check.define("patroni", {}, function() return true end) return check.patroni {} end)()`
	expectResult(t, closedPort, own, "pass")
}

const patroniConfig = `
scope: test
name: %s
etcd3: { host: "%s" }
restapi: { listen: "ADDR", connect_address: "ADDR" }
bootstrap:
  dcs: { loop_wait: 1 }
  initdb: [ no-sync, no-locale, { auth: trust } ]
postgresql:
  listen: "%v"
  connect_address: "%[3]v"
  data_dir: DIR/data
  bin_dir: %s
  basebackup: { checkpoint: fast }
  parameters: { fsync: "off", unix_socket_directories: DIR }
  authentication: { superuser: { username: postgres }, replication: { username: replicator } }
`

// startPatroni starts a node, and waits until it has a role. The address of the result is that of its API.
func startPatroni(t *testing.T, name, etcd, role string) *servertest.Server {
	node := servertest.New(t, servertest.Nobody)
	pgCtl := postgresBinary(t, "pg_ctl")
	node.Write("patroni.yml", fmt.Sprintf(patroniConfig, name, etcd, servertest.Port(t), filepath.Dir(pgCtl)))
	// PostgreSQL leaves the process group of Patroni. It is not running if the test has failed early.
	t.Cleanup(func() { node.Command("postgresql", pgCtl+" -D DIR/data -m immediate stop").Run() })
	node.Start("patroni", "/usr/bin/patroni DIR/patroni.yml", passes(t, node, patroniCheck(role, node.Addr)))
	return node
}

func TestExtendedSwitchoverByPatroni(t *testing.T) {
	servertest.Extended(t)
	t.Parallel()
	servertest.Installed(t, "patroni", "postgresql", "etcd-server")
	etcd := strings.TrimPrefix(etcdtest.Etcd(t, "http", ""), "http://")
	a := startPatroni(t, "a", etcd, "primary")
	b := startPatroni(t, "b", etcd, "replica")
	awaitRoles := func(primary, replica *servertest.Server) {
		awaitResult(t, closedPort, patroniCheck("primary", primary.Addr), "pass")
		awaitResult(t, closedPort, patroniCheck("replica", replica.Addr), "pass")
		awaitResult(t, closedPort, patroniCheck("any", replica.Addr), "pass")
		awaitResult(t, closedPort, patroniCheck("replica", primary.Addr), "fail verdict: role primary, want replica")
		awaitResult(t, closedPort, patroniCheck("primary", replica.Addr), "fail verdict: role replica, want primary")
	}
	awaitRoles(a, b)

	// Patroni refuses until the replica has registered as running.
	servertest.Await(t, func() error {
		output, err := a.Command("patroni", "/usr/bin/patronictl -c DIR/patroni.yml switchover --candidate b --force").CombinedOutput()
		notPromoted := verifyResult(t, closedPort, patroniCheck("primary", b.Addr), "pass")
		return servertest.Want(notPromoted == nil, "%v; patronictl: %v\n%s", notPromoted, err, output)
	})
	awaitRoles(b, a)
}
