#!/bin/sh
# Usage: unshare --mount [--net] sh machine.sh DIRECTORY
#
# Boots systemd in a container, on a throwaway copy of this host's files, with the files of DIRECTORY in /mnt.
#
# If one of them is named "steps", the machine runs it with bash and stops. This script then has its output and its
# exit code. Otherwise the machine stays up, and DIRECTORY/pid gets the process ID of its systemd, for nsenter. Kill
# that process to stop the machine.
#
# If DISK names a directory on a tmpfs, the machine keeps its changes there, and can be booted from it again.
set -eu
dir=$1
disk=${DISK:-/mnt}
root=/mnt/root
cgroup=$root/sys/fs/cgroup/luavs-test-$$

# All that the machine writes to its root directory goes to memory, so the host's files stay as they are.
mount_root() {
	modprobe -q overlay || true
	mount -t tmpfs tmpfs /mnt
	mkdir -p "$disk/changes" "$disk/work" $root
	mount -t overlay overlay -o "lowerdir=/,upperdir=$disk/changes,workdir=$disk/work" $root
	for empty in run tmp mnt var/lib/dpkg usr/lib/systemd/system/sysinit.target.wants; do
		mount -t tmpfs -o mode=755 tmpfs "$root/$empty"
	done
	chmod 1777 $root/tmp
	mount --rbind /dev $root/dev
	mount -t sysfs sys $root/sys
	mount -t cgroup2 cgroup2 $root/sys/fs/cgroup
}

# LuaVS is not installed, dpkg knows only what its package depends on, and a package may start its services.
reset_packages() {
	rm -rf $root/etc/luavs $root/etc/default/luavs $root/var/lib/luavs $root/usr/local/bin/luavs $root/usr/sbin/policy-rc.d
	mkdir $root/var/lib/dpkg/info $root/var/lib/dpkg/updates
	dpkg --status passwd >$root/var/lib/dpkg/status
}

# systemd starts the steps and nothing else: neither the host's services, nor udev and the like.
configure_systemd() {
	units=$root/etc/systemd/system
	rm -rf $units
	mkdir $units
	for target in sysinit basic shutdown; do
		printf '[Unit]\nDefaultDependencies=no\n' >"$units/$target.target"
	done
	cat >$units/steps.service <<-'END'
		[Unit]
		DefaultDependencies=no
		[Service]
		Type=oneshot
		WorkingDirectory=/mnt
		Environment=LUAVS_TEST_MAIN=1
		# The timeout only ends a script that hangs.
		ExecStart=/bin/sh -c 'timeout 10m bash -eux steps >output 2>&1; echo $? >exit-code'
	END
	# Without an ID, systemd would take this for a first boot, and ask for settings.
	echo 0123456789abcdef0123456789abcdef >$root/etc/machine-id
}

# systemd needs a control group of its own, in which it creates others. Writing 0 moves the writer into that group.
exec_systemd() {
	echo 0 >"$cgroup/cgroup.procs"
	exec unshare --cgroup --pid --mount --fork --kill-child sh -c "
		mount -t proc proc $root/proc
		mount --bind $cgroup $root/sys/fs/cgroup
		exec env container=test chroot $root /lib/systemd/systemd --unit=steps.service --show-status=no"
}

ip link set lo up
mount_root
if [ ! -e $root/etc/systemd/system/steps.service ]; then
	reset_packages
	configure_systemd
fi
cp -R "$dir/." $root/mnt
touch $root/mnt/steps # Empty steps still show when the machine is up.

mkdir "$cgroup"
# A control group can be removed only after its last process has exited.
trap 'until find "$cgroup" -depth -type d -exec rmdir {} +; do sleep 0.1; done 2>/dev/null' EXIT
exec_systemd &
machine=$!
until [ -s $root/mnt/exit-code ]; do
	kill -0 $machine # This fails, and ends the script, if systemd has died.
	sleep 0.1
done

if [ -e "$dir/steps" ]; then
	kill -9 $machine
else
	pgrep -P $machine >"$dir/pid"
fi
wait $machine || true
cat $root/mnt/output
exit "$(cat $root/mnt/exit-code)"
