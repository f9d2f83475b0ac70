package failover

import "fmt"

// A closed site serves nobody on either director, so most of these faults say what they demand.

func openFrom(s second) demand {
	return demand{func(master *director) bool { return master.worthOf(master.layout.services[0]) == served }, s}
}

func closedFrom(s second) demand {
	return demand{func(master *director) bool { return master.worthOf(webService) == nothing }, s}
}

func peerReadyFrom(s second) demand { return demand{(*director).callsPeerReady, s} }

func peerNotReadyFrom(s second) demand {
	return demand{func(master *director) bool { return !master.callsPeerReady() }, s}
}

const (
	peers       = `peers = { "10.0.0.2", "10.0.0.3" }`
	sharing     = `share { ` + peers + `, secret_file = "DIR/secret" }` + "\n"
	noIsolation = "isolation(false)\n"
	manualFit   = `fit = function() return web.closed or #web:up() > 0 end`
)

// shared declares a vrrp whose directors share their commands.
func shared(fields ...string) string { return sharing + vrrp(append(fields, peers)...) }

// An operator closes these sites, on lb1 if the directors share their commands.

var sharedLayouts = []layout{
	{name: "shared web", files: files(shared() + web), services: onlyWeb},
	{name: "shared slow web", files: files(shared() + slowWeb), services: onlyWeb},
	{name: "shared web, prefer", files: files(shared(prefer) + web), services: onlyWeb},
	{name: "shared big web, prefer", files: files(shared(prefer) + bigSite("web", mainVIP, farmA)), services: onlyWeb},
	{name: "shared web with fail_open, prefer", files: files(shared(prefer) + failOpenWeb), services: onlyWeb},
	{name: "shared web, prefer and weights", files: files(shared(prefer, track(weightedCheck)) + web), services: onlyWeb},
	{name: "shared web, prefer and fit", files: files(web + shared(prefer, manualFit)), services: onlyWeb},
}

var unsharedLayouts = []layout{
	{name: "web, prefer", files: files(vrrp(prefer) + web), services: onlyWeb},
}

// closures returns faults in which some directors get the commands.
func closures(operated directors) []fault {
	closeAt := func(s second) step { return step{s, operated, closeWeb} }
	reopenAt := func(s second) step { return step{s, operated, reopenWeb} }
	return []fault{
		{"lb1 loses A, short closure", steps{{0, lb1, loses(farmA)}, closeAt(20), reopenAt(30)}, openFrom(31)},
		{"lb1 loses A, long closure", steps{{0, lb1, loses(farmA)}, closeAt(20), reopenAt(80)}, openFrom(81)},
		{"lb1 loses A in a closure", steps{closeAt(0), {5, lb1, loses(farmA)}, reopenAt(60)}, openFrom(61)},
		{"A off in a closure", steps{closeAt(0), {5, both, stops(farmA)}, {70, both, regains(farmA)}, reopenAt(80)}, openFrom(81)},
		{"both lose A in a closure", steps{closeAt(0), {5, both, loses(farmA)}, {100, both, regains(farmA)}, reopenAt(110)}, openFrom(111)},
		{
			"A off and yield in a closure",
			steps{closeAt(0), {5, both, stops(farmA)}, {30, lb1, yield}, {100, both, regains(farmA)}, reopenAt(110)}, openFrom(111),
		},
	}
}

var sharedClosures = []fault{
	{
		"lb1 loses A, and restarts in a closure",
		steps{{0, lb1, loses(farmA)}, {20, lb1, closeWeb}, {30, lb1, restart}, {90, lb1, reopenWeb}}, openFrom(91),
	},
	{"lb2 loses A, closed", steps{{0, lb2, loses(farmA)}, {30, lb1, closeWeb}}, peerNotReadyFrom(30)},
	{"closed, lb2 loses A", steps{{0, lb1, closeWeb}, {5, lb2, loses(farmA)}}, peerNotReadyFrom(35)},
	{"closed, A off", steps{{0, lb1, closeWeb}, {5, both, stops(farmA)}}, peerReadyFrom(0)},
	{"A off, closed", steps{{0, both, stops(farmA)}, {20, lb1, closeWeb}}, peerReadyFrom(27)},
	{"closed, A off, lb2 restarts", steps{{0, lb1, closeWeb}, {5, both, stops(farmA)}, {20, lb2, restart}}, peerReadyFrom(45)},
}

var sharedHAProxyLayouts = []layout{
	{name: "shared haproxy monitor; web", files: files(shared()+haproxyMonitor, web), services: webAndHAProxy},
	{name: "shared web, track", files: files(shared(track(haproxyCheck)) + web), services: webAndHAProxy},
	{name: "shared web, weights", files: files(shared(track(weightedCheck)) + web), services: webAndHAProxy},
}

var closuresBesideHAProxy = []fault{
	{name: "closed, A off, lb1 loses haproxy", steps: steps{{0, lb1, closeWeb}, {5, both, stops(farmA)}, {40, lb1, stops(haproxy)}}},
	{name: "A off, closed, lb1 loses haproxy", steps: steps{{0, both, stops(farmA)}, {20, lb1, closeWeb}, {40, lb1, stops(haproxy)}}},
}

// The policy closes these sites while a monitor is down. It watches a database, or a flag that an operator sets on
// one director by stopping a local port.
const (
	database = remoteHost
	flagPort = loopback + "1:7000"

	closeSite    = `must(web:close "closed by the policy")`
	reopenSite   = `web:reopen()`
	followSensor = `if #sensor:down() > 0 then web:close "down" else web:reopen() end`
	closeOnce    = `if #sensor:down() > 0 and not done then done = web:close "migration" end`
)

func handlers(name, addr, down, up string) string {
	on := fmt.Sprintf("on = { down = function() %s end, up = function() %s end }", down, up)
	return monitor(name, `check = check.tcp { every = "1s", timeout = "1s" }`, server(addr), on)
}

func job(addr, body string) string {
	return handlers("sensor", addr, "", "") + fmt.Sprintf(`every("2s", function() %s end)`, body)
}

func ifInCharge(code string) string { return "if web.in_charge then " + code + " end" }

var (
	wideWeb          = webWith(fastCheck, servers(farmA, 6, 80))
	sharedWeb        = noIsolation + shared() + web
	databaseHandlers = handlers("sensor", database, closeSite, reopenSite)
	chargedHandlers  = handlers("sensor", database, ifInCharge(closeSite), ifInCharge(reopenSite))
)

var databaseLayouts = []layout{
	{name: "handlers", files: files(sharedWeb + databaseHandlers), services: webViaRemote},
	{name: "handlers in charge", files: files(sharedWeb + chargedHandlers), services: webViaRemote},
	{name: "handlers, prefer", files: files(noIsolation + shared(prefer) + web + databaseHandlers), services: webViaRemote},
	{name: "handlers, no share", files: files(noIsolation + vrrp() + web + databaseHandlers), services: webViaRemote},
	{name: "handlers, isolation", files: files(shared() + wideWeb + databaseHandlers), services: webViaRemote},
	{name: "job", files: files(sharedWeb + job(database, followSensor)), services: webViaRemote},
	{name: "job in charge", files: files(sharedWeb + job(database, ifInCharge(followSensor))), services: webViaRemote},
}

var (
	databaseDies = step{0, both, loses(database)}
	pageFails    = step{1, both, finds(farmA, brokenPage)}
)

var faultsOfDatabase = []fault{
	{"lb1 loses all", steps{{0, lb1, loses(allNetworks)}}, openFrom(0)},
	{"lb2 loses all", steps{{0, lb2, loses(allNetworks)}}, openFrom(0)},
	{"lb1 loses the database", steps{{0, lb1, loses(remote)}}, openFrom(0)},
	{"lb2 loses the database", steps{{0, lb2, loses(remote)}}, openFrom(0)},
	{"database off", steps{{0, both, stops(database)}}, closedFrom(0)},
	{"database off and on", steps{{0, both, stops(database)}, {40, both, regains(database)}}, openFrom(40)},
	{"database dead", steps{databaseDies}, closedFrom(0)},
	{"database dead and back", steps{databaseDies, {40, both, regains(database)}}, openFrom(40)},
	{"database dead, lb1 restarts", steps{databaseDies, {30, lb1, restart}}, closedFrom(10)},
	{"database dead, lb1 restarts early", steps{{0, lb2, loses(database)}, {3, lb1, loses(database)}, {7, lb1, restart}}, closedFrom(10)},
	{"database dead, yield", steps{databaseDies, {30, lb1, yield}}, closedFrom(10)},
	{"database dead, lb1 loses all", steps{databaseDies, {30, lb1, loses(allNetworks)}}, closedFrom(10)},
	{"database and page dead and back", steps{databaseDies, pageFails, {60, both, regains(allNetworks)}}, openFrom(60)},
	{
		"database and page dead, yield, page back",
		steps{databaseDies, pageFails, {30, lb1, yield}, {60, both, regains(farmA)}}, closedFrom(10),
	},
}

var flagLayouts = []layout{
	{name: "handlers of a flag", files: files(sharedWeb + handlers("sensor", flagPort, closeSite, reopenSite)), services: onlyWeb},
	{name: "job of a flag", files: files(sharedWeb + job(flagPort, closeOnce)), services: onlyWeb},
}

var faultsOfFlag = []fault{
	{"flag on lb2", steps{{0, lb2, stops(flagPort)}}, closedFrom(0)},
	{"lb2 loses A, flag on lb2", steps{{0, lb2, loses(farmA)}, {20, lb2, stops(flagPort)}}, closedFrom(20)},
	{"flag on lb1, lb1 loses A", steps{{0, lb1, stops(flagPort)}, {20, lb1, loses(farmA)}}, closedFrom(0)},
}

var twoSensors = layout{
	name:  "handlers of the database and a flag",
	files: files(sharedWeb + databaseHandlers + handlers("flag", flagPort, closeSite, "")), services: onlyWeb,
}

// singleClosures have layouts that suit only their own faults.
var singleClosures = []cell{
	{twoSensors, fault{"flag on lb1, lb1 loses all", steps{{0, lb1, stops(flagPort)}, {20, lb1, loses(allNetworks)}}, closedFrom(0)}},
	{twoSensors, fault{"lb1 loses all, flag on lb2", steps{{0, lb1, loses(allNetworks)}, {10, lb2, stops(flagPort)}}, closedFrom(15)}},
	{
		layout{name: "handlers only on lb2", files: files(sharedWeb), lb2Files: files(sharedWeb + databaseHandlers), services: onlyWeb},
		fault{"database dead", steps{databaseDies}, closedFrom(0)},
	},
	{
		layout{name: "shared local web", files: files(shared() + webWith(fastCheck, servers(loopback, 1, 80))), services: onlyWeb},
		fault{
			"lb1's server off in a closure",
			steps{{0, lb1, closeWeb}, {5, lb1, stops(loopback)}, {65, lb1, regains(loopback)}, {80, lb1, reopenWeb}}, openFrom(81),
		},
	},
	{
		layout{
			name:  "shared vrrp; web; staging only on lb2",
			files: files(shared(), web), lb2Files: files(shared(), web, staging), services: onlyWeb,
		},
		fault{
			"A off in a closure",
			steps{{0, lb1, closeWeb}, {5, both, stops(farmA)}, {70, both, regains(farmA)}, {80, lb1, reopenWeb}}, openFrom(81),
		},
	},
}
