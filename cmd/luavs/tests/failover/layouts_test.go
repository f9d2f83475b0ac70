package failover

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"luavs/ipvs"
)

const (
	mainVIP  = "10.0.0.1"
	otherVIP = "10.0.0.9"

	// These are prefixes of addresses.
	anywhere    = ""
	allNetworks = "192.168."
	farmA       = "192.168.1."
	farmB       = "192.168.2."
	remote      = "192.168.9."
	loopback    = "127.0.0."
	haproxy     = loopback + "1:"

	remoteHost  = remote + "1:80"
	sorryServer = loopback + "99:80"
)

// A layout is the policy of both directors, and what their clients want.
type layout struct {
	name     string
	files    []string
	services []service

	// watched is the prefix that a monitor or a tracked check watches, unless that is a farm.
	watched string

	// lb2Files replaces files on lb2, unless it is nil.
	lb2Files []string
}

func (l layout) filesOfLB2() []string {
	if l.lb2Files != nil {
		return l.lb2Files
	}
	return l.files
}

func (l layout) has(text string) bool {
	return slices.ContainsFunc(l.files, func(file string) bool { return strings.Contains(file, text) })
}

func (l layout) prefersLB1() bool { return l.has(prefer) }

// stretch gives slow checks the time to notice each step of a fault.
func (l layout) stretch(d time.Duration) time.Duration {
	const slowdown = 3
	if l.has(slowCheck) {
		return slowdown * d
	}
	return d
}

// A service is what clients want from the holder of a VIP: a virtual server, or another program if it has no key.
type service struct {
	vip string
	key ipvs.ServiceKey

	// needs is the prefix of an address without which it does not work, or "".
	needs string
}

func tcp(addr string) ipvs.ServiceKey {
	return ipvs.ServiceKey{Family: ipvs.INET, Protocol: ipvs.TCP, Addr: netip.MustParseAddrPort(addr)}
}

var (
	webService     = service{vip: mainVIP, key: tcp(mainVIP + ":80")}
	dbService      = service{vip: mainVIP, key: tcp(mainVIP + ":5432")}
	stagingService = service{vip: otherVIP, key: tcp(otherVIP + ":80")}
	haproxyService = service{vip: mainVIP, needs: haproxy}

	onlyWeb       = []service{webService}
	webAndDB      = []service{webService, dbService}
	webAndStaging = []service{webService, stagingService}
	webAndHAProxy = []service{webService, haproxyService}
	allOnMainVIP  = []service{webService, dbService, haproxyService}
	webViaRemote  = []service{{vip: mainVIP, key: webService.key, needs: remoteHost}}
	movedTogether = []service{webService, {vip: mainVIP, key: stagingService.key}}
)

// These are fields of declarations.
const (
	fastCheck   = `check = check.http { every = "2s", timeout = "1s" }`
	slowCheck   = `check = check.http { every = "20s", timeout = "1s" }`
	failOpen    = `fail_open = true`
	source      = `servers_from = source.lua { every = "30s", function() return { "` + farmA + `1:80", "` + farmA + `2:80" } end }`
	sorryPolicy = `policy = policy.standard { sorry_server = "` + sorryServer + `" }`
	localBackup = `policy = policy.standard { backups = { "` + sorryServer + `" } }`

	prefer        = `prefer = "10.0.0.2"`
	inGroup       = `group = "all"`
	haproxyCheck  = `check.tcp { port = 8080, every = "1s" }`
	weightedCheck = `{ ` + haproxyCheck + `, weight = -20 }`
)

// declare returns a statement that declares something, and keeps it in a local variable.
func declare(variable, head string, fields ...string) string {
	return fmt.Sprintf("local %s = %s { %s }\n", variable, head, strings.Join(fields, ", "))
}

func site(name, addr string, fields ...string) string {
	return declare(name, fmt.Sprintf("virtual_server %q", addr), append(fields, fmt.Sprintf("name = %q", name))...)
}

func webWith(fields ...string) string { return site("web", mainVIP+":80", fields...) }

// bigSite has two ports on three machines, which is enough for their silence to count as isolation.
func bigSite(name, vip, farm string) string {
	return site(name, vip+":80", fastCheck, servers(farm, 3, 80)) + site(name+"_tls", vip+":443", fastCheck, servers(farm, 3, 443))
}

func server(addr string) string { return fmt.Sprintf("real_server %q", addr) }

func servers(farm string, count, port int) string {
	var all []string
	for host := 1; host <= count; host++ {
		all = append(all, server(fmt.Sprintf("%s%d:%d", farm, host, port)))
	}
	return strings.Join(all, ", ")
}

func monitor(name string, fields ...string) string {
	return declare(name, fmt.Sprintf("monitor %q", name), fields...)
}

func vrrp(fields ...string) string {
	return declare("pair", `vrrp "pair"`, append(fields, `interface = "eth0", id = 51, addresses = "`+mainVIP+`"`)...)
}

func otherVRRP(fields ...string) string {
	return declare("other", `vrrp "other"`, append(fields, `interface = "eth0", id = 52, addresses = "`+otherVIP+`"`)...)
}

func track(items ...string) string { return "track = { " + strings.Join(items, ", ") + " }" }

var (
	serversOfA = servers(farmA, 2, 80)

	web          = webWith(fastCheck, serversOfA)
	slowWeb      = webWith(slowCheck, serversOfA)
	failOpenWeb  = webWith(fastCheck, serversOfA, failOpen)
	uncheckedWeb = webWith(serversOfA)
	sourcedWeb   = webWith(fastCheck, source)
	failOpenTLS  = site("tls", mainVIP+":443", fastCheck, servers(farmA, 2, 443), failOpen)
	redirect     = site("redirect", mainVIP+":81", fastCheck, servers(loopback, 1, 80))
	db           = site("db", mainVIP+":5432", fastCheck, servers(farmB, 2, 80))
	staging      = site("staging", otherVIP+":80", fastCheck, servers(farmB, 2, 80))
	bigStaging   = bigSite("staging", otherVIP, farmB)

	remoteMonitor  = monitor("m", fastCheck, server(remoteHost))
	slowMonitor    = monitor("m", slowCheck, server(remoteHost))
	farmMonitor    = monitor("m", fastCheck, serversOfA)
	haproxyMonitor = monitor("m", fastCheck, server(haproxy+"8080"))
	patientMonitor = monitor("m", `check = check.http { every = "10s", timeout = "9s", fall = 1 }`, server(remoteHost))
	bigMonitors    = monitor("m", fastCheck, servers(remote, 3, 80)) + monitor("tls", fastCheck, servers(remote, 3, 443))

	vrrpOfBothVIPs = `vrrp "pair" { interface = "eth0", id = 51, addresses = { "` + mainVIP + `", "` + otherVIP + `" } }` + "\n"
)

func files(texts ...string) []string { return texts }

// In the name of a layout, a semicolon separates files. The vrrp is in the first one.

// simpleLayouts also get the commands of an operator.
var simpleLayouts = []layout{
	{name: "web", files: files(vrrp() + web), services: onlyWeb},
	{name: "web and db", files: files(vrrp() + web + db), services: webAndDB},
	{name: "web with fail_open", files: files(vrrp() + failOpenWeb), services: onlyWeb},
	recipeLayouts[0],
}

var siteLayouts = []layout{
	{name: "vrrp; web; db", files: files(vrrp(), web, db), services: webAndDB},
	{name: "vrrp; big web; db", files: files(vrrp(), bigSite("web", mainVIP, farmA), db), services: webAndDB},
	{name: "web; db", files: files(vrrp()+web, db), services: webAndDB},
	{name: "web and db, prefer", files: files(vrrp(prefer) + web + db), services: webAndDB},
	{name: "slow web and db", files: files(vrrp() + slowWeb + db), services: webAndDB},
	{name: "web with fail_open and db", files: files(vrrp() + failOpenWeb + db), services: webAndDB},
	{name: "two ports with fail_open and db", files: files(vrrp() + failOpenWeb + failOpenTLS + db), services: webAndDB},
	{name: "unchecked web and db", files: files(vrrp() + uncheckedWeb + db), services: webAndDB},
	{name: "web from a source and db", files: files(vrrp() + sourcedWeb + db), services: webAndDB},
	{name: "web with a sorry server", files: files(vrrp() + webWith(fastCheck, serversOfA, sorryPolicy)), services: onlyWeb},
	{
		name:  "web with a local backup",
		files: files(vrrp() + webWith(fastCheck, serversOfA, server(sorryServer), localBackup)), services: onlyWeb,
	},
	{name: "web and a local redirect", files: files(vrrp() + web + redirect), services: onlyWeb},

	{name: "web and db, track", files: files(vrrp(track(haproxyCheck)) + web + db), services: allOnMainVIP, watched: haproxy},
	{name: "web and db, weights", files: files(vrrp(track(weightedCheck)) + web + db), services: allOnMainVIP, watched: haproxy},

	{name: "two vrrps, web and staging", files: files(vrrp() + otherVRRP() + web + staging), services: webAndStaging},
	{name: "web; other vrrp and staging", files: files(vrrp()+web, otherVRRP()+staging), services: webAndStaging},
	{name: "two vrrps; web; big staging", files: files(vrrp()+otherVRRP(), web, bigStaging), services: webAndStaging},
	{name: "a group, web and staging", files: files(vrrp(inGroup) + otherVRRP(inGroup) + web + staging), services: movedTogether},
	{name: "two VIPs, web and staging", files: files(vrrpOfBothVIPs + web + staging), services: movedTogether},
}

// Clients do not need what an idle monitor watches, but they do need an uplink. The policies are the same.
var monitorLayouts = []layout{
	{name: "web and idle monitor", files: files(vrrp() + web + remoteMonitor), services: onlyWeb, watched: remote},
	{name: "idle monitor; web", files: files(vrrp()+remoteMonitor, web), services: onlyWeb, watched: remote},
	{name: "idle monitor; web; db", files: files(vrrp()+remoteMonitor, web, db), services: webAndDB, watched: remote},
	{name: "idle monitor, prefer; web", files: files(vrrp(prefer)+remoteMonitor, web), services: onlyWeb, watched: remote},
	{name: "slow idle monitor; web", files: files(vrrp()+slowMonitor, web), services: onlyWeb, watched: remote},
	{
		name:  "idle monitor; web; other vrrp and big staging",
		files: files(vrrp()+remoteMonitor, web, otherVRRP()+bigStaging), services: webAndStaging, watched: remote,
	},
	{name: "uplink monitor; web", files: files(vrrp()+remoteMonitor, web), services: webViaRemote, watched: remote},

	{name: "farm monitor and unchecked web", files: files(vrrp() + farmMonitor + uncheckedWeb), services: onlyWeb},
	{name: "farm monitor; web; db", files: files(vrrp()+farmMonitor, web, db), services: webAndDB},
	{name: "farm monitor; unchecked web; db", files: files(vrrp()+farmMonitor, uncheckedWeb, db), services: webAndDB},
	{
		name:  "farm monitor; web; other vrrp and staging",
		files: files(vrrp()+farmMonitor, web, otherVRRP()+staging), services: webAndStaging,
	},
	{
		name:  "farm monitor; unchecked source; other vrrp and staging",
		files: files(vrrp()+farmMonitor, webWith(source), otherVRRP()+staging), services: webAndStaging,
	},
	{
		name:     "farm monitor; unchecked web with a checked backup",
		files:    files(vrrp()+farmMonitor, webWith(serversOfA, server(sorryServer)+" { "+fastCheck+" }", localBackup)),
		services: onlyWeb,
	},

	{name: "haproxy monitor", files: files(vrrp() + haproxyMonitor), services: []service{haproxyService}, watched: haproxy},
	{name: "haproxy monitor; web", files: files(vrrp()+haproxyMonitor, web), services: webAndHAProxy, watched: haproxy},
	{name: "haproxy monitor, prefer; web", files: files(vrrp(prefer)+haproxyMonitor, web), services: webAndHAProxy, watched: haproxy},
	{
		name:  "haproxy monitor, priority; web",
		files: files(vrrp("priority = 100")+haproxyMonitor, web), services: webAndHAProxy, watched: haproxy,
	},
	{
		name:  "haproxy monitor; other vrrp and big staging",
		files: files(vrrp()+haproxyMonitor, otherVRRP()+bigStaging), services: []service{haproxyService, stagingService}, watched: haproxy,
	},
}

// The monitors of these take long to call a silent uplink down: for the hold of an isolation, or for a timeout.
var silentUplinkLayouts = []layout{
	{name: "big uplink monitors, prefer; web", files: files(vrrp(prefer)+bigMonitors, web), services: webViaRemote},
	{name: "patient uplink monitor, prefer; web", files: files(vrrp(prefer)+patientMonitor, web), services: webViaRemote},
}

// recipeFunction has the variable vip and the function reaches, with which the manual of 0.18.0 tracked a farm.
const recipeFunction = `local vip
local function reaches(vs)
  local doubt = 0
  return { weight = -60, check.lua { every = "1s", fall = 1, function()
    local step = 1
    for _, rs in ipairs(vs.servers) do
      if rs.health ~= "down" then step = -1 end
    end
    doubt = math.max(0, math.min(doubt + step, 20))
    return doubt < (vip.state == "master" and 20 or 1), "no server of " .. vs.name .. " is up"
  end } }
end

`

const bothFarms = "reaches(web), reaches(db)"

func recipe(web string, fieldsOfVRRP ...string) []string {
	return files(web + db + recipeFunction + vrrp(fieldsOfVRRP...) + "vip = pair")
}

// recipeLayouts follow that recipe for a master that loses one of two farms.
var recipeLayouts = []layout{
	{name: "recipe", files: recipe(web, track(bothFarms)), services: webAndDB},
	{name: "recipe, prefer", files: recipe(web, track(bothFarms), prefer), services: webAndDB},
	{name: "recipe, slow web", files: recipe(slowWeb, track(bothFarms)), services: webAndDB},
	{name: "recipe, web with fail_open", files: recipe(failOpenWeb, track(bothFarms)), services: webAndDB},
	{name: "recipe, web from a source", files: recipe(sourcedWeb, track(bothFarms)), services: webAndDB},
	{name: "recipe, track", files: recipe(web, track(bothFarms, haproxyCheck)), services: allOnMainVIP, watched: haproxy},
	{name: "recipe, weights", files: recipe(web, track(bothFarms, weightedCheck)), services: allOnMainVIP, watched: haproxy},
}
