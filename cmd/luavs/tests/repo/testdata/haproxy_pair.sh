# Replaces HAProxy and keepalived with the blocks of docs/migration/haproxy.md, which are in variables. This shell
# is the client and both API servers.
. testdata/machines.sh

follow() { on "$1" env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin bash -exc "$2"; }
holds() { test -n "$(on "$1" ip address show to 10.0.0.1)"; }
only_holder_is() { holds "$1" && ! holds "$2"; }
ask() { curl --silent --show-error --fail --insecure --noproxy '*' --max-time 20 https://10.0.0.1:8443/healthz; }
reaches() { test "$(ask)" = "$1"; }
is_ready() { status "$1" ".vips[0] | .fit and .state == \"$2\""; }

# served_by MASTER BACKUP waits until the VIP has moved and leads to both servers. From then on, no request may fail.
served_by() {
	wait_for only_holder_is "$1" "$2"
	wait_for reaches 10.0.0.11
	wait_for reaches 10.0.0.12
	for _ in 1 2 3 4; do ask; done
}

boot_with_haproxy() {
	boot "$1"
	connect "$1" eth0 front "$2"
	put "$1" /etc/haproxy/haproxy.cfg <<<"$HAPROXY_CFG"
	put "$1" /etc/keepalived/keepalived.conf <<<"$3"
	put "$1" /etc/keepalived/check_apiserver.sh <<-'END'
		#!/bin/sh
		exec curl --silent --fail --insecure --max-time 2 --output /dev/null https://localhost:8443/healthz
	END
	on "$1" chmod +x /etc/keepalived/check_apiserver.sh
	on "$1" mkdir /etc/systemd/system/haproxy.service.d
	printf '[Service]\nBindReadOnlyPaths=\n' | put "$1" /etc/systemd/system/haproxy.service.d/without-syslog.conf
	on "$1" systemctl enable --now haproxy keepalived

	put "$1" /mnt/luavs <"$PROGRAM"
	put "$1" /usr/lib/systemd/system/luavs.service <"$UNIT"
	follow "$1" '
		useradd --system --no-create-home luavs
		install -m 755 /mnt/luavs /usr/local/bin/
		install -d -m 750 -g luavs /etc/luavs
		systemctl daemon-reload'
}

# prepare MACHINE takes steps 1 to 4, during which the pair is as it was.
prepare() {
	follow "$1" "umask 027; $STEP_IMPORT"
	on "$1" grep check_apiserver /etc/luavs/vrrp.lua
	on "$1" sed -i '/^local track_/,/^}/d; /^  track = /d' /etc/luavs/vrrp.lua
	put "$1" /etc/default/luavs <<<"$FLAGS"
	follow "$1" "$STEP_PLAN" | tee "$work/plan"
	grep 10.0.0.11:6443 "$work/plan"
	grep 10.0.0.12:6443 "$work/plan"
}

: the starting point
for host in 100 11 12; do ip address add 10.0.0.$host/24 dev front; done
openssl req -x509 -newkey ed25519 -nodes -subj /CN=kubernetes -keyout "$work/key" -out "$work/certificate"
mkdir "$work/servers"
cat >"$work/nginx.conf" <<-'END'
	daemon off;
	master_process off;
	pid servers/pid;
	events {}
	http {
		access_log off;
		server { listen 6443 ssl; ssl_certificate certificate; ssl_certificate_key key; return 200 "$server_addr\n"; }
	}
END
nginx -p "$work" -c nginx.conf -e stderr &
boot_with_haproxy lb1 10.0.0.2 "$KEEPALIVED_CONF"
boot_with_haproxy lb2 10.0.0.3 "$(sed 's/lb1/lb2/; s/MASTER/BACKUP/; s/101/100/' <<<"$KEEPALIVED_CONF")"
served_by lb1 lb2

: the backup
prepare lb2
served_by lb1 lb2
follow lb2 "$STEP_SWITCH"
wait_for is_ready lb2 backup
on lb2 luavs status | grep 'vrrp kubernetes, backup'
served_by lb1 lb2

: the master, one command at a time
prepare lb1
on lb1 grep -v ^-- /etc/luavs/vrrp.lua | diff --ignore-blank-lines - <(printf %s "$VRRP_POLICY")
served_by lb1 lb2
follow lb1 "$(sed -n 1p <<<"$STEP_SWITCH")"
served_by lb2 lb1
follow lb1 "$(sed -n 2p <<<"$STEP_SWITCH")"
served_by lb2 lb1
follow lb1 "$(sed 1,2d <<<"$STEP_SWITCH")"
served_by lb1 lb2
for machine in lb1 lb2; do
	not on $machine pgrep 'haproxy|keepalived'
	on $machine systemctl is-enabled luavs
done

: the new pair fails over without a tracked check
on lb1 systemctl stop luavs
served_by lb2 lb1
on lb1 systemctl start luavs
served_by lb1 lb2

: without priorities, the master misses its backup
for machine in lb2 lb1; do on $machine cp -p /etc/luavs/vrrp.lua /mnt/vrrp.lua; done
on lb2 sed -i '/^  prefer = /d' /etc/luavs/vrrp.lua
for machine in lb2 lb1; do
	follow $machine "$STEP_FINISH"
	served_by lb1 lb2
done
wait_for status lb1 '.vips[0].peer == "10.0.0.3"'
on lb2 ip link set eth0 down
wait_for status lb1 '.vips[0].missing == ["10.0.0.3"]'
on lb2 ip link set eth0 up

: the way back
for machine in lb1 lb2; do follow $machine 'cp -p /mnt/vrrp.lua /etc/luavs/; luavs reload'; done
follow lb2 "$STEP_BACK"
served_by lb1 lb2
follow lb1 "$STEP_BACK"
served_by lb1 lb2
