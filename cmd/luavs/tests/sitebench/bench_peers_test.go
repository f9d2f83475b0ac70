//go:build soak

package sitebench

import (
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

var restTime = flag.Duration("rest", 150*time.Second, "how long memory is watched; Go first forces a collection after two minutes")

// largeSite is the number of virtual servers of a large site. Each has five servers.
const largeSite = 1000

const haproxyDefaults = "global\n maxconn 1000\ndefaults\n mode tcp\n timeout connect 3s\n timeout client 1m\n timeout server 1m\n"

func largeHAProxy(b *testing.B) string {
	return tempFile(b, "haproxy.cfg", haproxyDefaults+each(largeSite, func(i int) string {
		return fmt.Sprintf("listen site%d\n bind %s:80\n", i, vip(i)) + each(5, func(k int) string {
			return fmt.Sprintf(" server web%d %s:8080 check inter 60s\n", 5*i+k, server(5*i+k))
		})
	}))
}

func largeKeepalived(b *testing.B) string {
	return tempFile(b, "keepalived.conf", each(largeSite, func(i int) string {
		return fmt.Sprintf("virtual_server %s 80 {\n delay_loop 60\n lb_algo wrr\n lb_kind NAT\n protocol TCP\n", vip(i)) + each(5, func(k int) string {
			return fmt.Sprintf(" real_server %s 8080 {\n weight 1\n TCP_CHECK {\n connect_timeout 3\n }\n }\n", server(5*i+k))
		}) + "}\n"
	}))
}

func compare(work, unit string, ours float64, peer string, theirs float64) {
	row("%s | %.1f %s | %s: %.1f %[3]s | %.2[6]f×", work, ours, unit, peer, theirs, ours/theirs)
}

// keepalivedFarm is the native form of a virtual server of [largeKeepalived], in which each server has its own check.
func keepalivedFarm(i int) string {
	const format = "  real_server '%s:8080' { weight = 1, check = check.tcp { rules = 'keepalived', every = 60, timeout = 3 } },\n"
	list := each(5, func(k int) string { return fmt.Sprintf(format, server(5*i+k)) })
	return fmt.Sprintf("virtual_server '%s:80' {\n  scheduler = 'wrr', policy = policy.keepalived {},\n%s}\n", vip(i), list)
}

func BenchmarkCheck(b *testing.B) {
	imported, _ := run(b, *program, "import", largeKeepalived(b))
	took := medians(7,
		timeOf(b, *program, "check", tempFile(b, "site.lua", each(largeSite, farm))),
		timeOf(b, "haproxy", "-c", "-f", largeHAProxy(b)),
		timeOf(b, *program, "check", tempFile(b, "imported.lua", imported)),
		timeOf(b, *program, "check", tempFile(b, "same.lua", each(largeSite, keepalivedFarm))))
	compare("Check of a large site", "ms", took[0], "haproxy -c", took[1])
	compare("Check of its import from keepalived", "ms", took[2], "native", took[0])
	compare("Check of its import from keepalived", "ms", took[2], "native with the same checks and policy", took[3])
}

func BenchmarkReload(b *testing.B) {
	text, config := each(largeSite, farm), largeHAProxy(b)
	policy := tempFile(b, "site.lua", text)
	p := startInMemory(b, policy)
	p.awaitFirstChecks()
	weight := 1
	reload := func() float64 {
		weight++
		write(b, policy, strings.Replace(text, "name = 'web0'", fmt.Sprintf("name = 'web0', weight = %d", weight), 1))
		return p.cost("reload")
	}
	startHAProxy := func() float64 {
		peer := start(b, "haproxy", "-db", "-f", config)
		defer peer.stop()
		return peer.settle()
	}
	took := medians(5, reload, startHAProxy)
	compare("Reload of a large site", "ms", took[0], "start of HAProxy", took[1])
}

// BenchmarkTop measures the daemon while luavs top is open. The dashboard asks for the same views.
func BenchmarkTop(b *testing.B) {
	const period = 10 * time.Second
	p := startInMemory(b, tempFile(b, "site.lua", each(largeSite, farm)))
	p.awaitFirstChecks()
	idle := shareOfCore(period, p)[0]
	top := exec.Command("script", "-qc", *program+" top --listen "+p.socket, os.DevNull)
	top.Env = append(os.Environ(), "TERM=xterm")
	keys, _ := top.StdinPipe()
	if err := top.Start(); err != nil {
		b.Fatal(err)
	}
	row("luavs top on a large site | %.1f%% of a core", shareOfCore(period, p)[0]-idle)
	io.WriteString(keys, "q")
	if err := top.Wait(); err != nil {
		b.Fatal(err)
	}
}

// shareOfCore returns how many percent of a core each process takes in a period.
func shareOfCore(period time.Duration, all ...*process) []float64 {
	shares := make([]float64, len(all))
	for i, p := range all {
		shares[i] = p.cpu()
	}
	time.Sleep(period)
	for i, p := range all {
		shares[i] = 100 * (p.cpu() - shares[i]) / milliseconds(period)
	}
	return shares
}

// BenchmarkMemory reports the mean of the last two thirds of the time, because memory rises and falls with collections.
func BenchmarkMemory(b *testing.B) {
	const checked, samples = 300, 30
	start(b, "redis-server", "--bind", "0.0.0.0", "--protected-mode", "no", "--save", "", "--dir", b.TempDir()).awaitLog("Ready")
	redis := strings.Replace(site(0, servers(0, checked, 6379)), "check.tcp { every = '1m' }", "check.redis { every = '1s' }", 1)
	redisHAProxy := haproxyDefaults + "backend redis\n option redis-check\n" + each(checked, func(i int) string {
		return fmt.Sprintf(" server s%d %s:6379 check inter 1s\n", i, server(i))
	}) + "frontend redis\n bind 127.0.0.1:6380\n default_backend redis\n"
	all := []*process{
		startInMemory(b, tempFile(b, "site.lua", each(largeSite, farm))),
		start(b, "haproxy", "-db", "-f", largeHAProxy(b)),
		startInMemory(b, tempFile(b, "redis.lua", redis)),
		start(b, "haproxy", "-db", "-f", tempFile(b, "redis.cfg", redisHAProxy)),
	}
	time.Sleep(*restTime / 3)
	anonymous, resident := make([]float64, len(all)), make([]float64, len(all))
	for range samples {
		time.Sleep(*restTime * 2 / 3 / samples)
		for i, p := range all {
			anonymous[i] += p.megabytes("RssAnon") / samples
			resident[i] += p.megabytes("VmRSS") / samples
		}
	}
	compare("Anonymous memory of a large site", "MB", anonymous[0], "HAProxy", anonymous[1])
	compare("Anonymous memory with 300 Redis checks", "MB", anonymous[2], "HAProxy", anonymous[3])
	compare("Resident memory with 300 Redis checks", "MB", resident[2], "HAProxy", resident[3])
	compare("CPU time of 300 Redis checks", "ms", all[2].cpu(), "HAProxy", all[3].cpu())
}

// BenchmarkIdlePair runs a pair of proxies and a pair of keepalived with HAProxy at once. Each director has a network
// namespace, and three servers in this one.
func BenchmarkIdlePair(b *testing.B) {
	const policy = `vrrp "web" { interface = "eth0", id = 51, addresses = { "10.9.0.100" }, peers = { "10.9.0.2", "10.9.0.3" } }
		share { peers = { "10.9.0.2", "10.9.0.3" }, secret_file = %q }
		virtual_server "10.9.0.100:80" {
		  check = check.tcp {}, real_server "10.9.0.11:8080", real_server "10.9.0.12:8080", real_server "10.9.0.13:8080" }`
	const keepalived = "vrrp_instance web {\n interface eth0\n virtual_router_id 52\n virtual_ipaddress {\n 10.9.0.101\n }\n}\n"
	const haproxy = "listen web\n bind :80\n server a 10.9.0.11:8080 check\n server b 10.9.0.12:8080 check\n server c 10.9.0.13:8080 check\n"
	run(b, "sh", "-ec", "ip link add lan type bridge; ip link set lan up; for n in 11 12 13; do ip addr add 10.9.0.$n/24 dev lan; done")
	secret := tempFile(b, "secret", strings.Repeat("0123456789abcdef", 4))
	var ours, theirs []*process
	for n := range 2 {
		flags := []string{"--dataplane", "proxy", "--proxy-vips", "--allow-address", "10.9.0.100", "--director", fmt.Sprint("lb", n)}
		ours = append(ours, startLuaVS(b, director(b, 2+n), tempFile(b, "pair.lua", fmt.Sprintf(policy, secret)), flags...))
		enter, dir := director(b, 4+n), b.TempDir()
		theirs = append(theirs,
			start(b, append(enter, "haproxy", "-db", "-f", tempFile(b, "haproxy.cfg", haproxyDefaults+haproxy))...),
			start(b, append(enter, "keepalived", "-nlP", "-f", tempFile(b, "keepalived.conf", keepalived),
				"-p", filepath.Join(dir, "main"), "-r", filepath.Join(dir, "vrrp"))...))
	}
	const untilCalm = 12 * time.Second
	time.Sleep(untilCalm)
	shares := shareOfCore(15*time.Second, append(ours, theirs...)...)
	perDirector := func(shares []float64) (sum float64) {
		for _, percent := range shares {
			sum += percent / 100 * milliseconds(time.Second) / 2
		}
		return sum
	}
	compare("A director of an idle pair of proxies", "ms/s", perDirector(shares[:2]), "keepalived with HAProxy", perDirector(shares[2:]))
	for _, vip := range []string{"10.9.0.100:80", "10.9.0.101:80"} {
		c, err := net.DialTimeout("tcp", vip, time.Second)
		if err != nil {
			b.Fatal(err)
		}
		c.Close()
	}
}

// director creates a network namespace with the address 10.9.0.host, and returns the command that enters it.
func director(b *testing.B, host int) []string {
	holder := start(b, "unshare", "-n", "sh", "-c", "echo ready; exec sleep 1d")
	holder.awaitLog("ready")
	pid := fmt.Sprint(holder.cmd.Process.Pid)
	run(b, "sh", "-ec", fmt.Sprintf(`ip link add lb%d up master lan type veth peer eth0 netns %s
		nsenter -n -t %[2]s sh -ec 'ip link set lo up; ip link set eth0 up; ip addr add 10.9.0.%[1]d/24 dev eth0'`, host, pid))
	return []string{"nsenter", "-n", "-t", pid}
}
