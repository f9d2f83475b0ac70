package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/servertest"
)

// sshMachine makes director and server of one machine: a network and a /etc of its own, and an sshd.
// What the test adds uses them.
const sshMachine = `set -eu
dir=$1
cp -a /etc "$dir/etc"
mount --bind "$dir/etc" /etc
mount -t tmpfs tmpfs /home
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /usr/local/bin
ip link set lo up
ip addr add 192.168.0.1/32 dev lo
rm -rf /etc/luavs
mkdir -p /run/sshd /etc/sudoers.d /etc/ssh/ssh_config.d
printf '#!/bin/sh\necho "sudo $*"\n' > /usr/local/bin/sudo
chmod +x /usr/local/bin/sudo
useradd --system --no-create-home luavs
sed -i /pam_loginuid/d /etc/pam.d/sshd # containers may not have that
ssh-keygen -q -t ed25519 -N '' -f "$dir/hostkey"
printf 'UsePAM yes\nHostKey %s\nListenAddress 192.168.0.1\n' "$dir/hostkey" > "$dir/sshd_config"
/usr/sbin/sshd -D -e -f "$dir/sshd_config" &
trap "kill $!" EXIT
until ssh-keyscan 192.168.0.1 2>/dev/null | grep -q .; do sleep 0.1; done
`

// TestExtendedProgramsOverSSHWorkAsThePageSays follows "Programs over ssh" in docs/reference/permissions.md.
func TestExtendedProgramsOverSSHWorkAsThePageSays(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "openssh-server")
	servertest.AsRoot(t)
	director := doctest.Snippet(t, "reference/permissions.md", "ssh-director")
	server := doctest.Snippet(t, "reference/permissions.md", "ssh-server")
	program := doctest.Snippet(t, "reference/permissions.md", "ssh-call")
	script := sshMachine + director +
		strings.NewReplacer("<<'END'", "<<END", "ssh-ed25519 AAAA...", "$(cat /etc/luavs/ssh/key.pub)").Replace(server) + `
setpriv --no-new-privs "$2" exec --dataplane memory --allow-exec --exec-user luavs -e '
	local rs = { ip = "192.168.0.1" }
	local run, err = ` + program + `
	print(err or run.stdout .. run.stderr .. run.code)'
`
	file := filepath.Join(t.TempDir(), "machine")
	if err := os.WriteFile(file, []byte(script), 0o600); err != nil {
		t.Fatal(err)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	cmd := exec.CommandContext(t.Context(), "unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", file, dir, self)
	cmd.Env = append(os.Environ(), "LUAVS_TEST_MAIN=1")
	var log strings.Builder
	cmd.Stderr = &log
	out, err := cmd.Output()
	if want := "sudo systemctl restart httpd\n0\n"; err != nil || string(out) != want {
		t.Errorf("%v\ngot  %s\nwant %s\n%s", err, out, want, log.String())
	}
}
