//go:build kernel

package e2e

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"luavs/cmd/luavs/cli"
)

// siteConf has a sync group with a virtual server behind it, and an instance that moves by the weight of a script.
const siteConf = `global_defs {
  script_user root
}
vrrp_script service {
  script "$DIR/probe $DIR/$HOST-service"
  interval 1
  timeout 30
  fall 4
}
vrrp_script bonus {
  script "$DIR/probe $DIR/$HOST-bonus"
  interval 1
  timeout 30
  weight 2
}
vrrp_sync_group both {
  group {
    outer
    inner
  }
  notify_fault "$DIR/tell $HOST both fault"
  notify "$DIR/tell $HOST both"
}
vrrp_instance outer {
  interface eth0
  virtual_router_id 51
  priority $PRIORITY
  virtual_ipaddress {
    10.0.0.1
  }
  track_script {
    service
  }
  notify_master "$DIR/tell $HOST outer 'is master'"
  notify_backup "$DIR/tell $HOST outer backup" root
  notify_fault "$DIR/tell $HOST outer fault"
  notify_stop "$DIR/tell $HOST outer stop"
  notify "$DIR/tell $HOST outer"
}
vrrp_instance inner {
  interface eth1
  virtual_router_id 52
  priority $PRIORITY
  virtual_ipaddress {
    192.168.0.254
  }
}
vrrp_instance solo {
  state SLAVE
  interface eth0
  virtual_router_id 53
  priority $PRIORITY
  virtual_ipaddress {
    10.0.0.7
  }
  track_script {
    bonus
  }
  notify "$DIR/tell $HOST solo"
}
virtual_server 10.0.0.1 80 {
  protocol TCP
  lb_kind NAT
  delay_loop 1
  quorum_down "$DIR/tell $HOST quorum down"
  sorry_server 192.168.0.2 80
  real_server 192.168.0.1 80 {
    notify_down "$DIR/tell $HOST web1 down"
    TCP_CHECK {
      connect_timeout 30
    }
  }
}
`

// A vrrpSite is a pair with its servers.
type vrrpSite struct {
	*pair
	on map[string]func(func()) error // runs a function on a host
}

func newVRRPSite(t *testing.T) *vrrpSite {
	p := &vrrpSite{newPair(t, "10.0.0.1"), map[string]func(func()) error{}}
	p.addServers()
	for _, host := range []string{"client", "lb1", "lb2"} {
		p.on[host] = p.threadsOf(host)
	}
	return p
}

// A siteStep is something that happens to the site, and what follows from it.
type siteStep struct {
	name   string
	action func(*vrrpSite)
	want   string // see [vrrpSite.state]
}

var siteSteps = []siteStep{
	{"lb1 starts", func(p *vrrpSite) { p.lb[0].bootImported() }, `outer: lb1, inner: lb1, solo: lb1, server: web1
lb1 both: GROUP both BACKUP 0; GROUP both MASTER 0
lb1 outer: backup; INSTANCE outer BACKUP 101; is master; INSTANCE outer MASTER 101
lb1 solo: INSTANCE solo BACKUP 101; INSTANCE solo MASTER 103`},
	{"lb2 starts", func(p *vrrpSite) { p.lb[1].bootImported() }, `outer: lb1, inner: lb1, solo: lb1, server: web1
lb2 both: GROUP both BACKUP 0
lb2 outer: backup; INSTANCE outer BACKUP 100
lb2 solo: INSTANCE solo BACKUP 100`},
	{"a script fails less often than fall", func(p *vrrpSite) { p.failTwice("lb1-service") }, `outer: lb1, inner: lb1, solo: lb1, server: web1`},
	{"both scripts fail", func(p *vrrpSite) { p.sh("cd %s; echo always >lb1-service; echo always >lb1-bonus", p.dir) }, `outer: lb2, inner: lb2, solo: lb2, server: web1
lb1 both: fault; GROUP both FAULT 0
lb1 outer: fault; INSTANCE outer FAULT 101
lb1 solo: INSTANCE solo BACKUP 101
lb2 both: GROUP both MASTER 0
lb2 outer: is master; INSTANCE outer MASTER 100
lb2 solo: INSTANCE solo MASTER 102`},
	{"both scripts pass again", func(p *vrrpSite) { p.sh("cd %s; rm lb1-service lb1-bonus", p.dir) }, `outer: lb1, inner: lb1, solo: lb1, server: web1
lb1 both: GROUP both BACKUP 0; GROUP both MASTER 0
lb1 outer: backup; INSTANCE outer BACKUP 101; is master; INSTANCE outer MASTER 101
lb1 solo: INSTANCE solo MASTER 103
lb2 both: GROUP both BACKUP 0
lb2 outer: backup; INSTANCE outer BACKUP 100
lb2 solo: INSTANCE solo BACKUP 102`},
	{"the server fails", func(p *vrrpSite) { p.stop("web1") }, `outer: lb1, inner: lb1, solo: lb1, server: web2
lb1 quorum: down
lb1 web1: down
lb2 quorum: down
lb2 web1: down`},
	{"lb1 stops", func(p *vrrpSite) { p.lb[0].terminate() }, `outer: lb2, inner: lb2, solo: lb2, server: web2
lb1 both: GROUP both STOP 0
lb1 outer: INSTANCE outer STOP 101; stop
lb1 solo: INSTANCE solo STOP 103
lb2 both: GROUP both MASTER 0
lb2 outer: is master; INSTANCE outer MASTER 100
lb2 solo: INSTANCE solo MASTER 102`},
}

// TestExtendedKernelImportBehavesLikeKeepalived takes keepalived, the imported policy and a pair of both through the same
// failures.
func TestExtendedKernelImportBehavesLikeKeepalived(t *testing.T) {
	for _, programs := range [][2]string{{"keepalived", "keepalived"}, {"LuaVS", "LuaVS"}, {"LuaVS", "keepalived"}} {
		t.Run(programs[0]+" and "+programs[1], func(t *testing.T) {
			p := newVRRPSite(t)
			p.program("tell", `echo "$$ $*" >>`+p.dir+"/calls")
			p.program("probe", `[ -s "$1" ] || exit 0
read -r times <"$1"
case $times in twice) echo once >"$1";; once) : >"$1";; esac
exit 1`)
			for i, d := range p.lb {
				conf := strings.NewReplacer("$DIR", p.dir, "$HOST", d.name, "$PRIORITY", strconv.Itoa(101-i)).Replace(siteConf)
				if programs[i] == "keepalived" {
					d.conf = conf
				} else {
					d.importConf(conf)
				}
			}
			for _, step := range siteSteps {
				p.take(step)
			}
		})
	}
}

func (p *vrrpSite) take(step siteStep) {
	p.t.Helper()
	if err := os.WriteFile(filepath.Join(p.dir, "calls"), nil, 0o600); err != nil {
		p.t.Fatal(err)
	}
	step.action(p)
	got := ""
	defer func() {
		if got != step.want {
			p.t.Logf("got\n%s\nwant\n%s", got, step.want)
		}
	}()
	eventually(p.t, step.name, func() bool {
		got = p.state()
		return got == step.want
	})
}

var printedFlags = regexp.MustCompile(`luavs plan(.*) policy.lua`)

// importConf makes the director's policy and flags from a configuration of keepalived.
func (d *director) importConf(conf string) {
	policy, told, code := imports(d.t, conf, "--vrrp")
	if code != cli.ExitOK {
		d.t.Fatalf("exit code %d:\n%s", code, told)
	}
	d.policy(d.name+"/imported.lua", policy)
	d.flags = strings.Fields(printedFlags.FindStringSubmatch(told)[1])
}

// bootImported starts keepalived, or LuaVS with nothing but what the import gave.
func (d *director) bootImported() {
	if d.conf != "" {
		d.startKeepalived()
		return
	}
	socket := filepath.Join(d.dir, d.name+".sock")
	arguments := append([]string{"run", "--listen", socket, "--state", "none"}, d.flags...)
	d.luavs = d.watch(luavsOn(d.name, append(arguments, filepath.Join(d.dir, "policies", d.name))...), socket)
}

// terminate ends only the main process, as a service manager does.
func (d *director) terminate() {
	cmd := d.keepalived
	if d.conf == "" {
		cmd = d.luavs.cmd
	}
	cmd.Process.Signal(syscall.SIGTERM)
	cmd.Wait()
}

// failTwice returns when a tracked script has failed twice.
func (p *vrrpSite) failTwice(script string) {
	path := filepath.Join(p.dir, script)
	p.sh("echo twice >%s", path)
	eventually(p.t, "the script runs twice", func() bool {
		info, err := os.Stat(path)
		return err == nil && info.Size() == 0
	})
}

// state returns who has each address and which server the client reaches, and then the calls of scripts.
func (p *vrrpSite) state() string {
	head := fmt.Sprintf("outer: %s, inner: %s, solo: %s, server: %s",
		p.holders("10.0.0.1"), p.holders("192.168.0.254"), p.holders("10.0.0.7"), p.serverReached())
	return strings.Join(append([]string{head}, p.scriptCalls()...), "\n")
}

func (p *vrrpSite) holders(ip string) string {
	var names []string
	for _, d := range p.lb {
		p.on[d.name](func() {
			if socket, err := net.ListenPacket("udp", ip+":0"); err == nil {
				socket.Close()
				names = append(names, d.name)
			}
		})
	}
	return strings.Join(names, " and ")
}

func (p *vrrpSite) serverReached() string {
	const patience = 2 * time.Second // the caller tries again
	var conn net.Conn
	var err error
	failed := p.on["client"](func() { conn, err = net.DialTimeout("tcp", "10.0.0.1:80", patience) })
	if err = cmp.Or(failed, err); err != nil {
		return err.Error()
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(patience))
	fmt.Fprint(conn, "GET / HTTP/1.0\r\n\r\n")
	res, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return err.Error()
	}
	defer res.Body.Close()
	name, _ := io.ReadAll(res.Body)
	return strings.TrimSpace(string(name))
}

// scriptCalls returns a line for each director and subject with the arguments of its calls. Scripts run at the same
// time, so it is their process IDs that tell the order in which they started.
func (p *vrrpSite) scriptCalls() (lines []string) {
	text, _ := os.ReadFile(filepath.Join(p.dir, "calls"))
	byProcess := map[int][]string{}
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		id, _ := strconv.Atoi(words[0])
		byProcess[id] = words[1:]
	}
	bySubject := map[string][]string{}
	for _, id := range slices.Sorted(maps.Keys(byProcess)) {
		words := byProcess[id]
		subject := strings.Join(words[:2], " ")
		bySubject[subject] = append(bySubject[subject], strings.Join(words[2:], " "))
	}
	for _, subject := range slices.Sorted(maps.Keys(bySubject)) {
		calls := bySubject[subject]
		if strings.Contains(strings.Join(calls, " "), "STOP") { // LuaVS starts those all at once
			slices.Sort(calls)
		}
		lines = append(lines, subject+": "+strings.Join(calls, "; "))
	}
	return lines
}
