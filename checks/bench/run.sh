#!/bin/sh
# run.sh LUAVS [SECONDS [KIND...]] compares the CPU time of checks with that of a peer.
#
# The kinds are those of measure.sh; the default is all of them, for 15 seconds each. LuaVS and
# its peer run at the same time, so that a machine whose speed varies affects both alike.
#
# Needs the Debian packages haproxy, nginx, libnginx-mod-http-lua, lua-cjson, redis-server,
# openssl and curl.
set -eu
measure=$(dirname "$0")/measure.sh
luavs=$(realpath "$1")
seconds=${2:-15}
shift $(($# < 2 ? $# : 2))
[ $# -gt 0 ] || set -- tcp http https redis json

dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
trap 'exit 130' INT TERM

# both measures LuaVS and the peer, and leaves the results in two files.
both() { # KIND SERVERS SECONDS NAME
	"$measure" "$peer" "$1" "$2" "$3" >"$dir/peer.$4" &
	"$measure" "$luavs" "$1" "$2" "$3" >"$dir/luavs.$4"
	wait $!
}

for kind; do
	case $kind in
	tcp | http) peer=haproxy servers=4000 ;;
	json) peer=nginx servers=300 ;;
	*) peer=haproxy servers=300 ;;
	esac
	both "$kind" 1 1 one
	both "$kind" "$servers" "$seconds" all
	cat "$dir/peer.one" "$dir/peer.all" "$dir/luavs.one" "$dir/luavs.all" | awk -v kind="$kind" -v peer="$peer" -v servers="$servers" '
		function show(name, one, all) {
			printf "%s %s: %.1f us a check, %d checks a second, %d bytes a server\n",
				name, kind, cost[all], rate[all], (memory[all] - memory[one]) / servers
		}
		{ cost[NR] = $1; rate[NR] = $2; memory[NR] = $3 }
		END {
			show(peer, 1, 2)
			show("luavs", 3, 4)
			printf "%s: %.2f of the CPU time of %s\n", kind, cost[4] / cost[2], peer
		}'
done
