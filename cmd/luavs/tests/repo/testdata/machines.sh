# Functions for a site of several machines with systemd, and its two networks. The shell must have mount and network
# namespaces of its own, and the text of machine.sh in MACHINE.
set -euxo pipefail
exec 2>&1

not() { if "$@"; then exit 1; fi; }
wait_for() { until "$@"; do sleep 0.2; done; }
on() { nsenter --target "$(<"$work/$1/pid")" --all --root --wd "${@:2}"; }
put() { on "$1" tee "$2" >/dev/null; }
status() { on "$1" luavs status --json | jq -e "$2"; }

work=$(mktemp -d)
finish() {
	touch "$work/enough"
	cat "$work"/*/pid | xargs kill -9
	wait
	rm -rf "$work"
}
trap finish EXIT

is_up() { kill -0 "$2" || exit; test -s "$work/$1/pid"; }
boot() {
	mkdir "$work/$1"
	unshare --mount --net --uts sh -c "$MACHINE" sh "$work/$1" &
	wait_for is_up "$1" $!
	on "$1" hostname "$1"
}

# connect MACHINE INTERFACE BRIDGE ADDRESS
connect() {
	ip link add "$1$2" type veth peer name "$2" netns "$(<"$work/$1/pid")"
	ip link set "$1$2" master "$3" up
	on "$1" sh -ec "ip addr add $4/24 dev $2; ip link set $2 up"
	ln -sf "$1/pid" "$work/$4"
}

ip link add front up type bridge
ip link add back up type bridge
