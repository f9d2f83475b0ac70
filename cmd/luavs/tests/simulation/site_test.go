package simulation

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
)

// A topology says how many directors a site has, and how they share their state.
type topology string

const (
	single    topology = "one director"
	pair      topology = "a pair"
	inCluster topology = "a cluster"
)

func (t topology) size() int { return map[topology]int{single: 1, pair: 2, inCluster: 3}[t] }

// A site is one virtual server and everything around it.
type site struct {
	topology    topology
	hasRegistry bool // Otherwise the policy declares the servers.
	isDatabase  bool // The servers are a primary and its replicas, and otherwise web servers.
	policy      builtIn
	features    []feature

	// The scenario makes no sense without this many of the first features, so shrinking keeps them.
	neededFeatures int

	service netip.AddrPort
	addrs   []netip.AddrPort // The first is that of server 1.

	// timing replaces the usual schedule of the checks, on which the deadlines of the five rules depend.
	timing string

	// example has the policy if that is not drawn.
	example *example
}

// A feature is an optional part of a policy.
type feature string

const (
	slowStart    feature = "slow start"
	remedy       feature = "a remedy"
	patchJob     feature = "a slow roll job"
	restartJob   feature = "a quick roll job"
	catchingJob  feature = "a job that catches an error"
	loggingJob   feature = "a job that logs an error"
	startingLoop feature = "a loop in a set-up handler"

	brokenNeighbour feature = "a second virtual server, which is down"
)

var allFeatures = []feature{startingLoop, slowStart, remedy, patchJob, restartJob, catchingJob, loggingJob}

// featureCode has the statements of each feature. A job has the name of its feature, and runs only when a step asks.
var featureCode = map[feature]string{
	startingLoop:    `on({ "start", "reload" }, function() while true do sleep "10s" end end)`,
	backupWindow:    `window { name = "backup", cron = "1 3 * * *", duration = "1m", maintenance = { "s2" } }`,
	brokenNeighbour: neighbour + `check = check.lua { every = "10s", function() return false end } }`,
	resumingJob:     `every("5s", function() for _, rs in ipairs(pool.servers) do rs:resume() end end)`,
	remedy:          `on("down", remedy { once = true, backoff = "20s", retry = true, within = "2m", function(ev) try(work("repair", ev.server)) end })`,
	patchJob:        `job(%q, roll { service = pool, keep = 0, function(rs) try(work("patch", rs)) end })`,
	restartJob:      `job(%q, roll { service = pool, keep = 0, function(rs) try(work("restart", rs)) end })`,
	catchingJob: `job(%q, function()
  local ok, err = pcall(function() try(http.post "http://tools.test/report") end)
  if not ok then log.warn("no report: " .. err) end
end)`,
	loggingJob: `job(%q, function()
  local res, err = http.post "http://tools.test/report"
  if not res then log.error("no report:", err) end
end)`,
}

func (f feature) isJob() bool  { return strings.HasPrefix(featureCode[f], "job(") }
func (f feature) isRoll() bool { return f == patchJob || f == restartJob }

func pick[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

func drawSite(r *rand.Rand) site {
	s := site{
		topology:    pick(r, single, single, pair, pair, inCluster),
		hasRegistry: pick(r, false, false, true),
		isDatabase:  pick(r, false, false, true),
		policy:      pick(r, webPolicies...),
		service:     netip.MustParseAddrPort(defaultService),
		addrs:       parseAddrs(fourServers),
	}
	if s.isDatabase {
		s.policy = primaryPolicy
	}
	for _, f := range allFeatures {
		if pick(r, false, false, true) {
			s.features = append(s.features, f)
		}
	}
	return s
}

func (s site) has(f feature) bool { return slices.Contains(s.features, f) }

func (s site) String() string {
	parts := []string{string(s.topology), "policy = " + s.policy.lua}
	if s.hasRegistry {
		parts = append(parts, "servers from Consul")
	}
	for _, f := range s.features {
		parts = append(parts, string(f))
	}
	return strings.Join(parts, ", ")
}

const (
	serviceName           = "pool"
	defaultService        = "10.0.0.1:80"
	defaultWeight         = 10
	canary         server = 3
)

const policyPrelude = `
local function job(name, f) cron("0 0 1 7 *", { name = name, once = false }, f) end
local function work(what, rs) return http.post("http://tools.test/" .. what .. "?ip=" .. rs.ip, { timeout = "2m" }) end
local function input() return http.get "http://input.test/" ~= nil end
local a, b, c, sorry = "192.168.0.1:80", "192.168.0.2:80", "192.168.0.3:80", "192.168.0.9:80"
` + notifier + "}\n"

const notifier = `notify.webhook { url = "http://receiver.test/", gather = "2s", pause = "2s", grace = "20s", `

// secondFile returns another policy file, which keeps the directory from being empty while the first is missing.
func (s site) secondFile() string {
	if s.example != nil {
		return notifier + `services = "*" }`
	}
	return `virtual_server "10.0.0.9:80" { real_server "192.168.1.1:80" }`
}

func parseAddrs(list string) (addrs []netip.AddrPort) {
	for word := range strings.FieldsSeq(list) {
		addrs = append(addrs, netip.MustParseAddrPort(word))
	}
	return addrs
}

func (s site) addr(n server) netip.AddrPort { return s.addrs[n-1] }

// serverAt and serverOn return otherServer for an address that is not of the judged virtual server.
func (s site) serverAt(addr netip.AddrPort) server { return server(slices.Index(s.addrs, addr) + 1) }

func (s site) serverOn(ip netip.Addr) server {
	return server(slices.IndexFunc(s.addrs, func(addr netip.AddrPort) bool { return addr.Addr() == ip }) + 1)
}

// hasSpare reports whether the last server is left for operators to add.
func (s site) hasSpare() bool { return s.example == nil }

// hasAlerts is false for a policy that edits the table itself.
func (s site) hasAlerts() bool { return s.example == nil || !s.example.isScript }

// These files are beside the policy.
const secretFile, tokenFile, pageFile = "secret", "token", "sorry.html"

func (s site) checkText(dir string) string {
	timing := cmp.Or(s.timing, `every = "3s", timeout = "2s"`)
	switch {
	case s.isDatabase:
		return fmt.Sprintf(`check.redis { role = "master", %s }`, timing)
	case s.has(caches):
		return fmt.Sprintf(`check.redis { %s }`, timing)
	case s.has(checkToken):
		return fmt.Sprintf(`check.http { bearer_file = %q, %s }`, filepath.Join(dir, tokenFile), timing)
	}
	return fmt.Sprintf(`check.http { degraded_status = 429, degraded_weight = "50%%", %s }`, timing)
}

// text returns the policy file of a director that declares some servers, and has its files in a directory.
func (s site) text(declared []server, dir string) string {
	if s.example != nil {
		return s.example.text + "\n"
	}
	lines := []string{policyPrelude}
	add := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }

	var serviceFields, vrrpFields string
	var serverFields [spare + 1]string
	for _, f := range s.features {
		serviceFields += featureFields[f].service
		serverFields[singledOut] += featureFields[f].server
		vrrpFields += featureFields[f].vrrp
	}
	if !s.has(failOpen) {
		// The rules then need no exception for servers that hang or are held down. The examples have the default.
		serviceFields += "fail_open = false,"
	}
	if s.has(ownTimes) {
		serverFields[singledOut] += "check = " + s.checkText(dir)
	}

	if s.has(firewallMark) {
		add("local pool = virtual_server {")
	} else {
		add("local pool = virtual_server %q {", defaultService)
	}
	add(`  name = %q, scheduler = %q, policy = %s,`, serviceName, s.spec().Scheduler, s.policy.lua)
	add(`  check = %s, %s`, s.checkText(dir), serviceFields)
	if s.hasRegistry {
		add(`  servers_from = source.consul { service = "pool", address = "http://consul.test" },`)
	} else {
		for _, n := range declared {
			add(`  real_server "%v" { name = "%v", weight = %d, tags = { canary = %t }, %s },`, s.addr(n), n, defaultWeight, n == canary, serverFields[n])
		}
	}
	add("}")

	switch s.topology {
	case pair:
		add(`share { peers = { "10.0.0.2", "10.0.0.3" }, secret_file = %q }`, filepath.Join(dir, secretFile))
		add(`vrrp "vip" { interface = "lan", id = 51, addresses = { "10.0.0.1" }, peers = { "10.0.0.2", "10.0.0.3" }, %s }`, vrrpFields)
	case inCluster:
		add(`share { etcd = "http://127.0.0.1:1", insecure = true }`)
	}
	for _, f := range s.features {
		if f == backupWindow && !slices.Contains(declared, backedUp) {
			continue
		}
		if f.isJob() {
			add(featureCode[f], f)
		} else {
			lines = append(lines, featureCode[f])
		}
	}
	return strings.Join(lines, "\n") + "\n"
}
