//go:build kernel

package e2e

import (
	"os"
	"testing"

	"luavs/internal/testkit/hosttest"
	"luavs/internal/testkit/servertest"
)

// startImported imports keepalived.conf, does what the import prints, and starts the unit.
const startImported = `./luavs import keepalived.conf >policy.lua 2>told
mkdir -p /etc/default
sed -n 's/.*give luavs the flags \(.*\)/LUAVS_FLAGS="\1"/p' told >/etc/default/luavs
sed -n 's/.*to allow that, run: //p' told | sh -eu
sed -i 's/^ExecStart=/Environment=LUAVS_TEST_MAIN=1\n&/' luavs.service
sed -n 's/^#   //p' luavs.service | sed 's/ enable --now / start /' | sh -eu
`

// importedUnderUnit takes the steps that the import prints. Its scripts signal another user's process, ask systemd,
// write to /etc and outlast the daemon. They append, because none waits for the one before it.
const importedUnderUnit = `printf '%s\n' 'link add name v0 type veth peer name v1' 'addr add 10.7.0.2/24 dev v0' 'link set v0 up' 'link set v1 up' | ip -batch -
cp /bin/sleep /usr/local/bin/proxy
setpriv --reuid 65534 proxy 1000 &
proxy=$!
printf '#!/bin/sh\n[ $3 != STOP ] || sleep 2\necho $3 $(id -un) >>/etc/heard\n' >/usr/local/bin/tell
chmod 755 /usr/local/bin/tell
cat >keepalived.conf <<'END'
vrrp_script by_name {
  script "killall -0 proxy"
}
vrrp_script by_signal {
  script "pkill -0 prox"
  timeout 60
}
vrrp_script by_unit {
  script "systemctl is-active luavs"
  timeout 60
}
vrrp_instance web {
  interface v0
  virtual_router_id 1
  virtual_ipaddress {
    10.7.0.1
  }
  track_script {
    by_name
    by_signal
    by_unit
  }
  notify /usr/local/bin/tell
}
END
` + startImported + `until grep -s 'MASTER root' /etc/heard; do sleep 0.5; done
rm /etc/heard
kill $proxy
until grep -s 'FAULT root' /etc/heard; do sleep 0.5; done
systemctl stop luavs
until grep 'STOP root' /etc/heard; do sleep 0.5; done
`

// trackedUnderUnit takes the printed steps for a file whose only script is a check that no other user than root may run.
const trackedUnderUnit = `printf '%s\n' 'link add name v0 type veth peer name v1' 'addr add 10.7.0.2/24 dev v0' 'link set v0 up' 'link set v1 up' | ip -batch -
printf '#!/bin/sh\n! touch /etc/unconfined\n' >/usr/local/bin/probe
chmod 700 /usr/local/bin/probe
cat >keepalived.conf <<'END'
vrrp_script probe {
  script /usr/local/bin/probe
  timeout 60
}
vrrp_instance web {
  interface v0
  virtual_router_id 1
  virtual_ipaddress { 10.7.0.1 }
  track_script { probe }
}
END
` + startImported + `until ip address show v0 | grep 10.7.0.1/; do sleep 0.5; done
systemctl stop luavs
`

func TestExtendedImportedScriptsOnAKernelWithSystemd(t *testing.T) {
	runUnderUnit(t, importedUnderUnit)
}

func TestExtendedImportedTrackScriptOnAKernelWithSystemd(t *testing.T) {
	runUnderUnit(t, trackedUnderUnit)
}

// runUnderUnit runs a script on a machine with systemd, in a directory with the program and its unit.
func runUnderUnit(t *testing.T, script string) {
	t.Helper()
	servertest.Installed(t, "systemd")
	if !inGuest(t) {
		return
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	hosttest.UnderSystemd(t, script, map[string]string{"luavs": self, "luavs.service": hosttest.UnitFile})
}
