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

# both measures the peer and LuaVS, and prints their results in one line.
both() { # SERVERS SECONDS
	"$measure" "$peer" "$kind" "$1" "$2" >"$dir/peer" &
	"$measure" "$luavs" "$kind" "$1" "$2" >"$dir/luavs"
	wait $!
	paste "$dir/peer" "$dir/luavs"
}

for kind; do
	case $kind in
	tcp | http) peer=haproxy servers=4000 ;;
	https) peer=haproxy servers=100 ;; # HAProxy would need more than a core for 300
	json) peer=nginx servers=300 ;;
	*) peer=haproxy servers=300 ;;
	esac
	all=$(both "$servers" "$seconds")
	echo "$all" | awk -v kind="$kind" -v peer="$peer" -v servers="$servers" '{
		printf "%s %s: %.1f us a check, %d checks a second\n", peer, kind, $1, $2
		printf "luavs %s: %.1f us a check, %d checks a second\n", kind, $4, $5
		if ($2 < 0.9 * servers || $5 < 0.9 * servers)
			printf "%s: not comparable, because this machine cannot do %d checks a second twice\n", kind, servers
		else
			printf "%s: %.2f of the CPU time of %s\n", kind, $4 / $1, peer
	}'
	[ "$kind" = http ] || continue
	one=$(both 1 2)
	echo "$all $one" | awk -v peer="$peer" -v servers="$servers" '{
		printf "memory: %d bytes a server, and %d with %s\n", ($6 - $12) / servers, ($3 - $9) / servers, peer
	}'
done
