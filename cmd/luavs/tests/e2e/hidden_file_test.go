package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"luavs/internal/testkit/servertest"
)

// hidingUnit mounts a directory as systemd does for PrivateTmp=yes, and prints what LuaVS says of a file
// that is in the hidden one.
const hidingUnit = `set -eu
dir=$1 luavs=$2
mkdir -p "$dir/tmp" "$dir/systemd-private-1-luavs.service-2/tmp"
touch "$dir/tmp/web1"
mount --bind "$dir/systemd-private-1-luavs.service-2/tmp" "$dir/tmp"
cat > "$dir/web.lua" <<END
virtual_server "10.0.0.1:80" {
  check = check.file { path = "$dir/tmp/web1", want = "absent" },
  real_server "192.168.0.1:80",
}
END
"$luavs" exec --dataplane memory --allow-files "$dir/tmp" -e "print(file.exists('$dir/tmp/web1')) print(file.read('$dir/tmp/web1'))"
"$luavs" run --dataplane memory --listen "$dir/sock" "$dir/web.lua" 2>"$dir/log" &
trap "kill $!; wait" EXIT
until "$luavs" status --listen "$dir/sock" 2>/dev/null | grep ' unknown .*web1'; do sleep 0.1; done
`

// TestAFileThatTheUnitHidesIsAMistake has a maintenance file that exists for everybody but LuaVS.
func TestAFileThatTheUnitHidesIsAMistake(t *testing.T) {
	servertest.AsRoot(t)
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	script := filepath.Join(dir, "script")
	if err := os.WriteFile(script, []byte(hidingUnit), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "unshare", "--mount", "sh", script, dir, self)
	cmd.Env = append(os.Environ(), "LUAVS_TEST_MAIN=1")
	out, err := cmd.CombinedOutput()
	if n := strings.Count(string(out), "the systemd unit hides this directory from LuaVS"); err != nil || n != 3 {
		t.Errorf("%v, told %d times, want 3\n%s", err, n, out)
	}
}
