# Two proxies share a VIP and their commands. lb1 runs the program $EARLIER, and lb2 the program $PRESENT.
# The shell must have network and process namespaces of its own.
set -euxo pipefail
exec 2>&1

wait_for() { until "$@"; do sleep 0.1; done; }
on() { nsenter --net --target "$(<"$1.pid")" "${@:2}"; }
ask() { "./$1" "$2" --listen "$1.sock" "${@:3}"; }
status() { ask "$1" status --json | jq -e "$2"; }
holds() { on "$1" ip -brief address | grep -F ' 10.0.0.1/'; }
follows() { status "$1" '.vips[0].state == "backup" and .vips[0].fit and .share.peers[0].state == "agrees"'; }
is_master() { holds "$1" && ! holds "$2"; }
answers() { for _ in 1 2 3 4 5 6; do curl --silent --noproxy '*' --max-time 5 http://10.0.0.1/ || echo failed; done; }
serves() { test "$(answers | sort -u | xargs)" = "$1"; }

connect() {
	unshare --net sh -c "echo \$\$ >$1.pid; exec sleep infinity" &
	wait_for test -s "$1.pid"
	ip link add "$1" master lan up type veth peer name eth0 netns "$(<"$1.pid")"
	on "$1" sh -ec "ip link set lo up; ip address add $2/24 dev eth0; ip link set eth0 up"
}

start() {
	nsenter --net --target "$(<"$1.pid")" "./$1" run --dataplane proxy --proxy-vips --allow-address 10.0.0.1 --dashboard none \
		--director "$1" --state "$1.state" --listen "$1.sock" site.lua &
	echo $! >"$1.daemon"
}

cat >site.lua <<END
vrrp "web" { interface = "eth0", id = 51, addresses = { "10.0.0.1" }, peers = { "10.0.0.2", "10.0.0.3" } }
share { peers = { "10.0.0.2", "10.0.0.3" }, secret_file = "$PWD/secret" }
virtual_server "10.0.0.1:80" {
  name = "web", scheduler = "rr", check = check.tcp { every = "1s" }, sorry_page = "sorry.html",
  real_server "10.0.0.9:8001" { name = "web1" },
  real_server "10.0.0.9:8002" { name = "web2" },
}
END
echo sorry >sorry.html
(umask 077 && openssl rand -hex 32 >secret)
ln -s "$EARLIER" lb1
ln -s "$PRESENT" lb2

ip link add lan up type bridge
ip address add 10.0.0.9/24 dev lan
for n in 1 2; do
	mkdir web$n
	echo web$n >web$n/index.html
	busybox httpd -p 10.0.0.9:800$n -h web$n
done
connect lb1 10.0.0.2
connect lb2 10.0.0.3
start lb1
wait_for holds lb1
start lb2

for turn in 'lb1 lb2' 'lb2 lb1'; do
	read -r master backup <<<"$turn"
	wait_for follows "$backup"
	wait_for serves 'web1 web2'

	: "a closure on $backup reaches the clients of $master"
	ask "$backup" close web --wait-cluster
	wait_for serves sorry
	ask "$backup" reopen web
	wait_for serves 'web1 web2'

	: "a drain on $master holds after it has crashed"
	ask "$master" drain web1 --wait-cluster
	serves web2
	kill -KILL "$(<"$master.daemon")"
	wait_for is_master "$backup" "$master"
	wait_for serves web2

	: "the drain does not return with $master"
	ask "$backup" resume web1
	start "$master"
	wait_for follows "$master"
	wait_for status "$master" '[.policies[0].services[0].servers[].state] == ["up", "up"]'
	wait_for ask "$master" fit --strict
done
