# Boots the four machines of the example's inventory, and enters a copy of the example. This shell is the control
# machine and the client.
. testdata/machines.sh

play() { ansible-playbook -i inventory.yml -e luavs_settle_seconds="$settle" "$@" </dev/null 2>&1 | tee said; }

ip addr add 10.0.0.100/24 dev front
for n in 1 2; do
	boot lb$n
	connect lb$n eth0 front 10.0.0.$((n + 1))
	connect lb$n eth1 back 192.168.0.$((n + 250))
	boot web$n
	connect web$n eth0 back 192.168.0.$n
	on web$n sh -ec "
		ip route add default via 192.168.0.254
		echo web$n >/mnt/healthz
		printf '[Service]\nExecStart=/bin/busybox httpd -f -h /mnt\n' >/etc/systemd/system/httpd.service
		systemctl start httpd"
done

# This stands for ssh, whose last arguments are the host and the command.
cat >"$work/ssh" <<'END'
#!/bin/bash
exec nsenter --target "$(<"${0%/*}/${*: -2:1}")" --all --root --wd env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root sh -c "${*: -1}"
END
chmod +x "$work/ssh"

cp -R "$EXAMPLE" "$work/site"
cd "$work/site"
cp "$PACKAGE" luavs.deb
echo 5c0e7d1f9a3b46e28d7c1b0a9f8e6d5c4b3a29180f7e6d5c >pair.secret
export LC_ALL=C.UTF-8 ANSIBLE_HOME=$work/home ANSIBLE_CONFIG=$PWD/ansible.cfg
cat >ansible.cfg <<END
[defaults]
remote_user = root
interpreter_python = /usr/bin/python3
internal_poll_interval = 0.05
timeout = 600
[ssh_connection]
ssh_executable = $work/ssh
ssh_args =
pipelining = true
transfer_method = piped
END
