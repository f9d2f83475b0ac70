package hosttest

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// startMachine starts systemd over a copy of this machine's files, and has it run the script $1/steps in a
// directory with the other files of $1. It waits until that has ended. LuaVS is not installed there, and
// dpkg knows only what the package of LuaVS depends on.
const startMachine = `set -eu
dir=$1
ip link set lo up
modprobe -q overlay || true
mount -t tmpfs tmpfs /mnt
cd /mnt
mkdir changes work root
mount -t overlay overlay -o lowerdir=/,upperdir=changes,workdir=work root
cd root
for at in run tmp mnt var/lib/dpkg; do mount -t tmpfs -o mode=755 tmpfs "$at"; done
chmod 1777 tmp
mount --rbind /dev dev
mount -t sysfs sys sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs tmpfs usr/lib/systemd/system/sysinit.target.wants # udev and the like
rm -rf etc/luavs etc/default/luavs var/lib/luavs usr/local/bin/luavs etc/systemd/system usr/sbin/policy-rc.d
mkdir etc/systemd/system var/lib/dpkg/info var/lib/dpkg/updates
dpkg --status passwd >var/lib/dpkg/status
echo 0123456789abcdef0123456789abcdef >etc/machine-id # or systemd asks for settings
cp "$dir"/* mnt/
for name in sysinit basic shutdown; do printf '[Unit]\nDefaultDependencies=no\n' >"etc/systemd/system/$name.target"; done
cat >etc/systemd/system/steps.service <<'END'
[Unit]
DefaultDependencies=no
[Service]
Type=oneshot
WorkingDirectory=/mnt
Environment=LUAVS_TEST_MAIN=1
# The timeout only ends a script that hangs.
ExecStart=/bin/sh -c 'timeout 10m bash -eux steps >printed 2>&1; echo $? >ended'
END
# systemd gets a control group of its own, in which it makes others.
group=$PWD/sys/fs/cgroup/luavs-test-$$
mkdir "$group"
trap 'until find "$group" -depth -type d -exec rmdir {} +; do sleep 0.1; done 2>/dev/null' EXIT
sh -c 'echo $$ >"$1/cgroup.procs" && exec unshare --cgroup --pid --mount --fork --kill-child sh -c "
	mount -t proc proc proc
	mount --bind $1 sys/fs/cgroup
	exec env container=test chroot . /lib/systemd/systemd --unit=steps.service --show-status=no"' sh "$group" &
machine=$!
until [ -s mnt/ended ]; do kill -0 $machine; sleep 0.1; done
`

// finishMachine waits until the machine is killed, and has the output and the exit code of its script.
const finishMachine = `
wait $machine || true
cat mnt/printed
exit "$(cat mnt/ended)"
`

const systemdMachine = startMachine + "kill -9 $machine" + finishMachine

// LastingMachine is a shell script for a test with several machines. Run it with new mount and network namespaces, and
// with an empty directory as its argument. Once the machine is up, the file pid there has the process ID of its systemd,
// for nsenter. Kill that process to end the script.
const LastingMachine = `touch "$1/steps"
` + startMachine + `pgrep -P $machine >"$dir/pid"` + finishMachine

// UnderSystemd runs a bash script on a machine with systemd, as root and with these files beside it, and returns
// what it printed. The program kernel starts the machine, if it is given.
func UnderSystemd(t *testing.T, steps string, files map[string]string, kernel ...string) string {
	t.Helper()
	return boot(t, steps, files, append(kernel, "unshare", "--mount", "--net"))
}

// UnderSystemdInThisNetwork is [UnderSystemd] for a kernel test, whose network namespace the machine shares.
func UnderSystemdInThisNetwork(t *testing.T, steps string, files map[string]string) string {
	t.Helper()
	return boot(t, steps, files, []string{"unshare", "--mount"})
}

// boot starts the machine with a command that gives it namespaces.
func boot(t *testing.T, steps string, files map[string]string, isolate []string) string {
	t.Helper()
	dir := t.TempDir()
	for name, from := range files {
		text, err := os.ReadFile(from)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, "steps"), []byte(steps), 0o600); err != nil {
		t.Fatal(err)
	}
	command := append(isolate, "sh", "-c", systemdMachine, "sh", dir)
	out, err := exec.CommandContext(t.Context(), command[0], command[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}
