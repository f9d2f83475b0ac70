# Sets up examples/production with the commands of the manual, which are in the variables STEP_*, but with other
# addresses and two servers. This shell is the router, the pager and the chat.
. testdata/machines.sh
mount -t tmpfs tmpfs /media # for the directors' disks

adapt='s/10\.0\.0\./172.20.1./g; s/192\.168\.0\./172.20.2./g; s/www\.example\.org/shop.test/; s/luavs-witness/Our shop/
	s#https://reference[^"]*#http://172.20.1.100/#
	/name = "web[34]"/d; s/, "web3", "web4"//; s/YOUR_INTEGRATION_KEY/our-key/
	s#https://\(events\|hooks\)[^"]*#http://172.20.1.100/cgi-bin/receive#'

# follow MACHINE DIRECTORY COMMANDS
follow() { on "$1" env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root bash -exc "cd $2; $(sed "$adapt" <<<"$3")"; }

# The guest's clock skips idle time, so rare polls make a wait cheap.
wait_long_for() { until "$@"; do sleep 5; done; }
received() { grep "^172.20.1.$1 .*$2" "$work/messages"; }
paged() { received "$1" "\"event_action\":\"$2\".*$3.*\"routing_key\":\"our-key\""; }

boot_director() {
	DISK=/media/lb$1 boot "lb$1"
	running[$1]=$!
	connect "lb$1" eth0 front "172.20.1.$(($1 + 1))"
	connect "lb$1" eth1 back "172.20.2.$(($1 + 250))"
	on "lb$1" ip route add default via 172.20.1.100
}

# These machines start nothing by themselves, so this applies the sysctl files and starts the enabled units.
reboot_director() {
	ip link del "lb$1eth0"
	ip link del "lb$1eth1"
	kill -9 "$(<"$work/lb$1/pid")"
	wait "${running[$1]}"
	rm -r "$work/lb$1"
	boot_director "$1"
	on "lb$1" /lib/systemd/systemd-sysctl --prefix=/net/ipv4
	on "lb$1" sh -ec 'cd /etc/systemd/system/multi-user.target.wants; systemctl start *'
}

# The server is broken while it lacks /mnt/healthz, which a restart creates.
boot_server() {
	boot "web$1"
	connect "web$1" eth0 back "172.20.2.$1"
	cat "$work/key" "$work/certificate" | put "web$1" /mnt/tls.pem
	put "web$1" /mnt/nginx.conf <<-'END'
		daemon off;
		events {}
		http { server { listen 80; listen 443 ssl; ssl_certificate tls.pem; ssl_certificate_key tls.pem; root /mnt; } }
	END
	put "web$1" /etc/systemd/system/httpd.service <<-'END'
		[Service]
		ExecStartPre=/bin/touch /mnt/healthz
		ExecStart=/usr/sbin/nginx -c /mnt/nginx.conf
	END
	on "web$1" sh -ec '
		ip route add default via 172.20.2.254
		echo Our shop >/mnt/index.html
		echo "127.0.1.1 $(hostname)" >>/etc/hosts
		sed -i /pam_loginuid/d /etc/pam.d/sshd # containers may not have that
		systemctl start httpd ssh'
}

: the machines
ip addr add 172.20.1.100/24 dev front
mkdir "$work/cgi-bin" "$work/receiver"
cat >"$work/cgi-bin/receive" <<END
#!/bin/sh
printf '%s %s\n' "\$REMOTE_ADDR" "\$(head -c "\$CONTENT_LENGTH")" >>$work/messages
printf 'Content-Type: text/plain\r\n\r\nok'
END
chmod +x "$work/cgi-bin/receive"
busybox httpd -f -p 172.20.1.100:80 -h "$work" &
echo $! >"$work/receiver/pid"
openssl req -x509 -newkey ed25519 -nodes -subj /CN=shop.test -addext subjectAltName=DNS:shop.test \
	-keyout "$work/key" -out "$work/certificate"
for n in 1 2; do
	boot_director $n
	boot_server $n
done
boot witness
connect witness eth0 front 172.20.1.9
for machine in lb1 lb2 witness; do
	put $machine /etc/ssl/certs/shop.pem <"$work/certificate"
	put $machine /mnt/luavs.deb <"$PACKAGE"
	on $machine dpkg -i /mnt/luavs.deb
done

: step 1
follow lb1 /mnt "$STEP_COPY"
on lb1 sed -i "$adapt" /mnt/site/{policy.lua,witness.lua,secrets.yaml}
on lb1 sed -i "1{$adapt;}" /mnt/site/policy_test.lua
follow lb1 /mnt/site 'luavs test .'
for machine in lb2 witness; do
	on lb1 tar -c -C /mnt site | on $machine tar -x -C /mnt
done

: step 2
for director in lb1 lb2; do
	follow $director / "${STEP_SSH_DIRECTOR/192.168.0.1/192.168.0.1 192.168.0.2}"
	key=$(on $director cat /etc/luavs/ssh/key.pub)
	for server in web1 web2; do
		follow $server / "${STEP_SSH_SERVER/ssh-ed25519 AAAA.../$key}"
	done
	follow $director /mnt/site "$STEP_DIRECTOR"
done
wait_long_for status lb1 '.vips[0].peer and .share.peers[0].state == "agrees"'
for n in 1 2; do
	follow lb$n / "$STEP_VERIFY"
	paged $((n + 1)) trigger ''
done

: after a reboot, each director in turn repairs a server and reports an outage
reboot_director 1
reboot_director 2
for n in 1 2; do
	: >"$work/messages"
	other=lb$((3 - n))
	wait_long_for status lb$n '.vips[0].fit and .vips[0].peer'
	on $other luavs yield pair
	wait_long_for status lb$n '.vips[0].state == "master"'

	on web$n rm /mnt/healthz
	wait_long_for on web$n test -e /mnt/healthz
	wait_long_for received $((n + 1)) "Restarting web$n"

	for server in web1 web2; do on $server systemctl stop httpd; done
	wait_long_for paged $((n + 1)) trigger 'https has no server'
	for server in web1 web2; do on $server systemctl start httpd; done
	wait_long_for paged $((n + 1)) resolve https
	on $other luavs resume pair
done

: step 3, and an outage that the health checks do not show
follow witness /mnt/site "$STEP_WITNESS"
paged 9 trigger ''
on witness systemctl is-enabled luavs
for server in web1 web2; do echo Database error | put $server /mnt/index.html; done
wait_long_for paged 9 trigger 'https in witness.*the page lacks'
for server in web1 web2; do echo Our shop | put $server /mnt/index.html; done
wait_long_for paged 9 resolve 'https in witness'
