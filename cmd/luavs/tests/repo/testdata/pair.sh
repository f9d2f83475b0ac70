# Sets up examples/pair with the commands of the manual, which are in the variables STEP_*. This shell is the client.
. testdata/machines.sh

follow() { on "$1" env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root bash -exc "cd /mnt; $2"; }
is_served() {
	curl --fail --silent --max-time 5 --noproxy '*' http://10.0.0.1/healthz &&
		curl --fail --silent --max-time 5 --noproxy '*' --insecure https://10.0.0.1/healthz
}

: the machines
ip addr add 10.0.0.9/24 dev front
openssl req -x509 -newkey ed25519 -nodes -subj /CN=self-signed -keyout - -out - >"$work/tls.pem"
for n in 1 2; do
	boot lb$n
	connect lb$n eth0 front 10.0.0.$((n + 1))
	connect lb$n eth1 back 192.168.0.$((n + 250))
	put lb$n /mnt/luavs.deb <"$PACKAGE"
	on lb$n dpkg -i /mnt/luavs.deb

	boot web$n
	connect web$n eth0 back 192.168.0.$n
	on web$n ip route add default via 192.168.0.254
	put web$n /mnt/tls.pem <"$work/tls.pem"
	put web$n /mnt/nginx.conf <<-'END'
		events {}
		http { server { listen 80; listen 443 ssl; ssl_certificate tls.pem; ssl_certificate_key tls.pem; return 200; } }
	END
	on web$n nginx -c /mnt/nginx.conf
done

: a reader who has no chat, and a self-signed certificate
follow lb1 "$STEP_COPY"
on lb1 sed -i '/^notify/d; s/check.https {/& verify = false,/' /mnt/site/policy.lua
on lb1 tar -c -C /mnt site | on lb2 tar -x -C /mnt
follow lb1 "$STEP_DIRECTOR"
wait_for status lb1 '.vips[0].state == "master"'
follow lb2 "$STEP_DIRECTOR"
wait_for status lb1 '.vips[0].peer and .share.peers[0].state == "agrees"'
wait_for status lb2 '.vips[0].fit'
is_served
on lb1 luavs doctor

follow lb1 "$STEP_FAILOVER"
status lb2 '.vips[0].state == "master"'
wait_for is_served
