//go:build kernel

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/hosttest"
	"luavs/internal/testkit/servertest"
)

// movingServers is the virtual server of a director that moves. The file /etc/sick takes web2 out of rotation without
// harm to its clients. quorum_down, which omega runs at a clean stop, removes the VIP.
const movingServers = `virtual_server 10.10.31.100 80 {
  delay_loop 1
  lb_algo wrr
  lb_kind NAT
  protocol TCP
  inhibit_on_failure
  omega
  quorum_down "/usr/bin/ip address flush to 10.10.31.100"
  %s
  real_server 192.168.31.101 80 {
    TCP_CHECK {
    }
  }
  real_server 192.168.31.102 80 {
    MISC_CHECK {
      misc_path "/usr/bin/test ! -e /etc/sick"
      misc_timeout 60
    }
  }
  real_server 192.168.31.103 80 {
    TCP_CHECK {
    }
  }
}
`

const movingVIP = `vrrp_instance web {
  interface to-client
  virtual_router_id 51
  priority 150
  virtual_ipaddress {
    10.10.31.100/32
  }
  %s
}
`

// underKeepalived prepares a director as it is before the move. Its keepalived would be restarted after a kill.
const underKeepalived = `
not() { if "$@"; then return 1; fi; }
wait_for() {
	local -
	set +x
	for _ in {1..360}; do "$@" && return; sleep 0.5; done
	return 1
}
trap 'test $? = 0 || tail -n 40 keepalived.log luavs.log' EXIT
weighs() { grep -q "C0A81F66:0050 *Masq *$1 " /proc/net/ip_vs; }
connections() { awk 'NR == 3 { print "0x" $1 }' /proc/net/ip_vs_stats; }
has_served() { (($(connections) >= $1)); }
clients_go_on() { wait_for has_served $(($(connections) + 500)); }
luavs_is_ready() { not grep -q vrrp_instance keepalived.conf || luavs status | grep 'vrrp web, master'; }
checks_work() { touch /etc/sick; wait_for weighs 0; rm /etc/sick; wait_for weighs 1; }
keepalived_is_ready() { not grep -q vrrp_instance keepalived.conf || grep -q 'Entering MASTER STATE' keepalived.log; }

mkdir -p /etc/systemd/system/{keepalived,luavs}.service.d
printf '[Service]\nRestart=always\nStandardError=truncate:/mnt/keepalived.log\n' >/etc/systemd/system/keepalived.service.d/test.conf
printf '[Service]\nEnvironment=LUAVS_TEST_MAIN=1\nStandardError=append:/mnt/luavs.log\n' >/etc/systemd/system/luavs.service.d/test.conf
echo 'DAEMON_ARGS=--log-console' >/etc/default/keepalived
install -m 644 keepalived.conf /etc/keepalived/
systemctl enable --now keepalived
wait_for keepalived_is_ready
checks_work
wait_for grep -q 'C0A81F65:0050 *Masq *1 ' /proc/net/ip_vs # with alpha, the first server awaits its own check

useradd --system --no-create-home luavs
install -d -m 750 -g luavs /etc/luavs
install -m 755 luavs /usr/local/bin/
install -m 644 luavs.service /usr/lib/systemd/system/
systemctl daemon-reload
export LUAVS_TEST_FLAGS=/etc/default/luavs
ipvsadm -Sn | sort >table
`

// thereAndBack takes the steps of the guide, which are in files. The port CLIENTS starts the traffic.
const thereAndBack = underKeepalived + `
: >/dev/tcp/127.0.0.1/$CLIENTS

. ./move-import 2>told
sed -n 's/.*give luavs the flags \(.*\)/LUAVS_FLAGS="\1"/p' told >/etc/default/luavs
sed -n 's/.*to allow that, run: //p' told | sh -eu
. ./move-plan | grep 'nothing to change'
. ./move-switch
wait_for luavs_is_ready
clients_go_on
checks_work
not pgrep keepalived
not systemctl is-enabled keepalived
systemctl is-enabled luavs
luavs status
luavs fit
luavs_is_ready
not grep -q use_vmac keepalived.conf || ip -details link show vrrp.51 | grep 'mode bridge'
ipvsadm -Sn | sort | diff table -

. ./back-stop
. ./back-prepare
. ./back-start
wait_for keepalived_is_ready
. ./back-finish
clients_go_on
checks_work
not pgrep luavs
not systemctl is-enabled luavs
systemctl is-enabled keepalived
ip -o address show to 10.10.31.100 | tee addresses
test "$(wc -l <addresses)" = 1
not grep -w lo addresses
ipvsadm -Sn | sort | diff table -
`

// A movingDirector is a single director with keepalived.
type movingDirector struct {
	conf     string
	ownAddr  string   // beside a VIP that moves; without one, the VIP is a fixed address
	deadWeb3 bool     // from the start
	prepare  []string // the further steps of the way back that apply to it
}

func TestExtendedKernelMoveWithAFixedAddress(t *testing.T) {
	moveThereAndBack(t, movingDirector{conf: fmt.Sprintf(movingServers, "alpha"), deadWeb3: true})
}

// The clients are reached by a route that only the master has.
func TestExtendedKernelMoveWithVRRP(t *testing.T) {
	const route = "virtual_routes {\n 10.10.31.0/24 dev to-client\n }"
	moveThereAndBack(t, movingDirector{
		conf:    fmt.Sprintf(movingServers, "") + fmt.Sprintf(movingVIP, route),
		ownAddr: "10.10.31.2/32",
		prepare: []string{"back-vip", "back-route"},
	})
}

func TestExtendedKernelMoveWithAVirtualMAC(t *testing.T) {
	moveThereAndBack(t, movingDirector{
		conf:    fmt.Sprintf(movingServers, "") + fmt.Sprintf(movingVIP, "use_vmac"),
		ownAddr: "10.10.31.2/24",
		prepare: []string{"back-vip", "back-vmac"},
	})
}

// moveThereAndBack follows docs/migration/keepalived.md to LuaVS and back, under systemd and with clients.
func moveThereAndBack(t *testing.T, d movingDirector) {
	servertest.Installed(t, "systemd")
	if !inGuest(t) {
		return
	}
	l := newLab(t)
	l.sh("sysctl -qw net.ipv4.vs.expire_nodest_conn=1") // as the package sets it
	l.start("web1")
	l.start("web2")
	if !d.deadWeb3 {
		l.start("web3")
	}
	if d.ownAddr != "" {
		l.ip("", "addr flush dev to-client\naddr add %s dev to-client", d.ownAddr)
	}
	clients := l.awaitSignalForClients()
	out := hosttest.UnderSystemdInThisNetwork(t, "CLIENTS="+clients.port+thereAndBack, d.files(l))
	clients.verify()
	if t.Failed() {
		t.Log(out)
	}
}

// files returns the files that thereAndBack needs. The guide's examples get the names of the lab.
func (d movingDirector) files(l *lab) map[string]string {
	names := strings.NewReplacer("10.0.0.1/32", "10.10.31.100/32", "10.1.0.0/16 via 10.0.0.254", "10.10.31.0/24 dev to-client")
	step := func(marker string) string {
		return names.Replace(doctest.Snippet(l.t, "migration/keepalived.md", marker))
	}
	texts := map[string]string{"keepalived.conf": d.conf, "back-prepare": "", "back-finish": ""}
	for _, marker := range []string{"move-import", "move-plan", "move-switch", "back-stop", "back-start"} {
		texts[marker] = step(marker)
	}
	for _, marker := range d.prepare {
		texts["back-prepare"] += step(marker)
		texts["back-finish"] = step("back-finish")
	}
	self, err := os.Executable()
	if err != nil {
		l.t.Fatal(err)
	}
	files := map[string]string{"luavs": self, "luavs.service": hosttest.UnitFile}
	for name, text := range texts {
		files[name] = filepath.Join(l.dir, name)
		if err := os.WriteFile(files[name], []byte(text), 0o644); err != nil {
			l.t.Fatal(err)
		}
	}
	return files
}
