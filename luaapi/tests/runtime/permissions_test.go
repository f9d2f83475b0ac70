package runtime_test

import (
	"os"
	"strings"
	"testing"

	"luavs/internal/testkit/policytest"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/policy"
)

// A call that the daemon's flags forbid would fail whenever it runs. The policy is therefore rejected when it loads,
// so that "luavs check" reports the call. For a socket, only "luavs check" rejects it, and the daemon gives a hint. In
// these tests, policytest.Load grants the missing permissions, except for sockets.

func TestAPolicyWithoutThePermissionsItNeedsIsRejected(t *testing.T) {
	const source = `local site = env.get("SITE")
local function f()
  exec.run { "true" }
  exec.shell("true") file.read("/etc/hosts")
  log.info(exec.quote("x"), { env = env.get("SITE") })
end
on("start", f)`

	got := policytest.LoadError(t, source, policy.Options{})

	const noPrograms = "programs are not allowed here: " +
		"start luavs with --allow-exec, or with --allow-exec=DIR for those in a directory"
	want := strings.Join([]string{
		`policy.lua:1: env.get: the variable "SITE" is not allowed here: start luavs with --allow-env=SITE`,
		`policy.lua:3: exec.run: ` + noPrograms,
		`policy.lua:4: exec.shell: ` + noPrograms,
		`policy.lua:5: env.get: variables are not allowed here: start luavs with --allow-env=NAME`,
	}, "\n")
	if got != want {
		t.Errorf("got the error\n%s\nwant\n%s", got, want)
	}

	toPermitted := strings.NewReplacer("SITE", "LUAVS_TEST_VARIABLE", "/etc/hosts", os.TempDir()+"/hosts")
	policytest.Load(t, "policy.lua", toPermitted.Replace(source), policy.Options{})
}

func TestALocalVariableNamedExecNeedsNoPermission(t *testing.T) {
	const src = `local exec = { run = print } on("start", function() exec.run() end)`
	got := policytest.LoadError(t, src, policy.Options{})

	if got != "" {
		t.Errorf("got the error %s, want none", got)
	}
}

// narrowPermissions allows one directory of programs, one user, one directory of files, one variable and one socket.
var narrowPermissions = host.Permissions{
	Programs: host.Programs{Allowed: true, Folders: []string{"/usr/lib/luavs"}, Users: []string{"nobody"}},
	Folders:  []string{"/srv/lists"},
	Env:      []string{"SITE"},
	Sockets:  []string{"/srv/a.sock"},
}

var narrowOptions = policy.Options{Allow: narrowPermissions}

// policyThatCalls returns a policy with the call in line 3, in a handler that does not run while the policy loads.
// The loader cannot know the value of the variable named unknown.
func policyThatCalls(call string) string {
	return `local unknown = ...
on("start", function()
  ` + call + `
end)`
}

func TestACallWithAForbiddenConstantIsRejected(t *testing.T) {
	const wrongDirectory = "programs are allowed in /usr/lib/luavs only; " +
		"put it there, or start luavs with --allow-exec for its directory"
	tests := []struct{ call, want string }{
		{`exec.run { "/bin/sh", "-c", "true" }`, "exec.run: exec /bin/sh: " + wrongDirectory},
		{`exec.run({ "sh" })`, "exec.run: exec /"},
		{
			`exec.run { "/usr/lib/luavs/restart", user = "root" }`,
			`exec.run: programs run as nobody here, got "root"; start luavs with --exec-user root`,
		},
		{`exec.shell "df"`, "exec.shell: exec /bin/sh: " + wrongDirectory},
		{`exec.shell(unknown, { user = 'root', timeout = "1s" })`, "exec.shell: programs run as nobody"},
		{`file.read("/etc/hosts")`, "file.read: /etc/hosts is not in /srv/lists; start luavs with --allow-files=/etc"},
		{`file.lines "/srv/lists/../hosts"`, "file.lines: /srv/lists/../hosts is not in /srv/lists"},
		{`file.exists [[/etc/hosts]]`, "file.exists: /etc/hosts is not in"},
		{
			`log.info("x", { home = env.get("HOME", "nowhere") })`,
			`env.get: the variable "HOME" is not allowed here: start luavs with --allow-env=HOME`,
		},
	}
	for _, tt := range tests {
		src := policyThatCalls(tt.call)
		policytest.ExpectLoadError(t, src, policy.Options{Allow: narrowPermissions}, "policy.lua:3: "+tt.want)
	}
}

func TestACallWithAForbiddenSocketIsRejected(t *testing.T) {
	const wrongSocket = "the socket /srv/b.sock is not allowed here: start luavs with --allow-socket=/srv/b.sock"
	tests := []struct{ call, want string }{
		{`tcp.connect "/srv/b.sock"`, "tcp.connect: " + wrongSocket},
		{`return tcp.connect "/srv/a.sock" or tcp.connect "/srv/b.sock"`, "tcp.connect: " + wrongSocket},
		{`http.get(unknown, { socket = "/srv/b.sock" })`, "http.get: " + wrongSocket},
		{`http.stream(unknown, { socket = "/srv/b.sock" })`, "http.stream: " + wrongSocket},
		{`http.request { url = unknown, socket = "/srv/b.sock" }`, "http.request: " + wrongSocket},
		{`prometheus.query(unknown, "up", { socket = "/srv/b.sock" })`, "prometheus.query: " + wrongSocket},
	}
	for _, tt := range tests {
		policytest.ExpectLoadError(t, policyThatCalls(tt.call), narrowOptions, "policy.lua:3: "+tt.want)
	}
}

func TestDataFollowNeedsThePermissionForItsSocket(t *testing.T) {
	const src = `data.follow "sites" { url = "http://localhost/sites", socket = "/srv/b.sock" }`
	got := policytest.LoadError(t, src, policy.Options{Allow: narrowPermissions})

	if !strings.Contains(got, "--allow-socket=/srv/b.sock") {
		t.Errorf("got the error %q, want one that names the flag", got)
	}
}

// A policy may reach a socket by running a program, from a function that it has put into a module.
func TestAPolicysOwnFunctionInAModuleNeedsNoSocket(t *testing.T) {
	for function, arguments := range map[string]string{
		"tcp.ask":          `"/srv/b.sock"`,
		"tcp.connect":      `"/srv/b.sock"`,
		"http.over_socket": `"http://localhost/", { socket = "/srv/b.sock" }`,
		"http.get":         `"http://localhost/", { socket = "/srv/b.sock" }`,
		"prometheus.query": `"http://localhost/", "up", { socket = "/srv/b.sock" }`,
	} {
		definition := "function " + function + `() return exec.run { "/usr/lib/luavs/ask" } end`
		src := policyThatCalls(function+"("+arguments+")") + "\n" + definition

		got := policytest.LoadError(t, src, narrowOptions)

		if got != "" {
			t.Errorf("%s: got the error %s, want none", function, got)
		}
	}
}

func TestACallThatMayBeAllowedIsAccepted(t *testing.T) {
	calls := []string{
		`exec.run { "sh", env = { PATH = "/usr/lib/luavs" } }`,
		`exec.run { "/usr/lib/luavs/restart", user = "nobody" }`,
		`exec.run { unknown, user = unknown }`,
		`exec.run { "/bin/" .. unknown }`,
		`file.info("/srv/lists/web", unknown)`,
		`file.read(unknown or "/etc/hosts")`,
		`local text = file.read("/srv/lists/a", { max = 100 }) or 1`,
		`env.get("SITE")`,
		`tcp.connect("/srv/a.sock")`,
		`tcp.connect("/srv/" .. unknown)`,
		`tcp.connect("unix:/srv/b.sock")`,
		`http.get(unknown, { socket = unknown })`,
		`http.post(unknown, { json = { socket = "/srv/b.sock" } })`,
		`local env = { get = print } env.get("HOME")`,
	}
	for _, call := range calls {
		got := policytest.LoadError(t, policyThatCalls(call), narrowOptions)

		if got != "" {
			t.Errorf("%s: got the error %s, want none", call, got)
		}
	}
}

func TestAForbiddenNotifyScriptOfKeepalivedIsRejected(t *testing.T) {
	const source = `require "keepalived"
virtual_server "10.0.0.1 80" {
  quorum_up = "/bin/true up",
  real_server "192.168.0.1 80" { TCP_CHECK {}, notify_down { "/bin/true", "down" } },
}`
	tests := []struct {
		allow host.Permissions
		want  string
	}{
		{allow: host.Permissions{}, want: "exec.run: programs are not allowed here"},
		{allow: narrowPermissions, want: "exec.run: exec /bin/true: programs are"},
	}
	for _, tt := range tests {
		policytest.ExpectLoadError(t, source, policy.Options{Allow: tt.allow},
			"policy.lua:3: quorum_up: "+tt.want,
			"policy.lua:4: notify_down: "+tt.want)
	}

	policytest.Load(t, "policy.lua", source, policy.Options{})
}

func TestACheckOfAForbiddenProgramIsRejected(t *testing.T) {
	const source = `virtual_server "10.0.0.1:80" {
  check = check.exec { "/bin/true" },
  real_server "192.168.0.1:80",
}`
	policytest.ExpectLoadError(t, source, policy.Options{Allow: narrowPermissions},
		"policy.lua:2: ", "programs are allowed in /usr/lib/luavs only")

	policytest.Load(t, "policy.lua", source, policy.Options{})
}
