#!/bin/sh
# run.sh LUAVS [SECONDS [ROW...]] compares the CPU time of checks with that of a peer.
#
# A row is a kind of measure.sh, or floor: the json check of the program bench-checks, which must be in
# the directory of LUAVS. The default is all rows. Each is measured for SECONDS, by default 10, with
# each number of servers in the variable SERVERS, by default "30 300 3000".
# The row bodies is the kinds path and function with each page in the variable PAGES, by default
# "1 5 100" KiB. It has 300 servers, or 20 from 100 KiB on.
# LuaVS and its peer run at the same time, so that a machine whose speed varies affects both alike.
# The variable PEER may have the path of another luavs, which is then the peer in every row.
#
# Needs the Debian packages haproxy, nginx, libnginx-mod-http-lua, lua-cjson, redis-server,
# memcached, openssl and curl.
set -eu
measure=$(dirname "$0")/measure.sh
luavs=$(realpath "$1")
BENCH=$(dirname "$luavs")/bench-checks
export BENCH
seconds=${2:-10}
shift $(($# < 2 ? $# : 2))
[ $# -gt 0 ] || set -- tcp http https redis memcached smtp function json json-close http-json floor bodies

dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
trap 'exit 130' INT TERM

# both measures the peer and the program, and prints their results in one line.
both() { # SERVERS SECONDS
	"$measure" "$peer" "$kind" "$1" "$2" >"$dir/peer" &
	"$measure" "$program" "$kind" "$1" "$2" >"$dir/program"
	wait $!
	paste "$dir/peer" "$dir/program"
}

# print_cpu prints the CPU time for each check from the results of both.
print_cpu() { # RESULTS
	echo "$1" | awk -v row="$row" -v name="${program##*/}" -v peer="$peer" -v servers="$servers" '{
		printf "%s, %d servers: %s %.0f us a check, %s %.0f us, ", row, servers, name, $5, peer, $1
		if ($2 < 0.9 * servers || $6 < 0.9 * servers)
			printf "not comparable: they did only %d and %d checks a second\n", $6, $2
		else
			printf "ratio %.2f\n", $5 / $1
	}'
}

# print_size prints the memory of the processes from the results of both.
print_size() { # RESULTS
	echo "$1" | awk -v name="${program##*/}" -v peer="$peer" '{
		printf "  memory: %s %.0f MB (%.0f anonymous), %s %.0f MB (%.0f)\n", name, $7 / 1e6, $8 / 1e6, peer, $3 / 1e6, $4 / 1e6
	}'
}

# print_memory prints the memory for each server, from the results of both for many servers and for one.
print_memory() { # RESULTS RESULTS-FOR-ONE
	echo "$1 $2" | awk -v peer="$peer" -v servers="$servers" '{
		printf "memory, %d servers: luavs %d bytes a server, %s %d\n", servers, ($7 - $15) / servers, peer, ($3 - $11) / servers
	}'
}

# compare_bodies prints the CPU time and the memory with structured pages.
compare_bodies() {
	for kind in path function; do
		for kib in ${PAGES:-1 5 100}; do
			row="$kind with $kib KiB" sizes=300
			[ "$kib" -lt 100 ] || sizes=20
			for servers in ${SERVERS:-$sizes}; do
				results=$(PAGE=$kib && export PAGE && both "$servers" "$seconds")
				print_cpu "$results"
				print_size "$results"
			done
		done
	done
}

for row; do
	program=$luavs kind=$row peer=haproxy sizes='30 300 3000'
	case $row in
	https) sizes='30 100' ;; # HAProxy would need more than a core for 300
	redis | memcached | smtp) sizes='300 1500' ;;
	function | path | bodies | json | json-close | http-json) peer=nginx ;;
	floor) program=$BENCH kind=json peer=nginx ;;
	esac
	[ -z "${PEER:-}" ] || peer=$(realpath "$PEER")
	if [ "$row" = bodies ]; then
		compare_bodies
		continue
	fi
	for servers in ${SERVERS:-$sizes}; do
		results=$(both "$servers" "$seconds")
		print_cpu "$results"
		print_size "$results"
	done
	if [ "$kind" = http ]; then
		results_for_one=$(both 1 2)
		print_memory "$results" "$results_for_one"
	fi
done
