#!/bin/sh
# measure.sh PROGRAM KIND SERVERS SECONDS lets a program check each of its servers once a second.
#
# PROGRAM is haproxy, nginx, or the absolute path of luavs or of bench-checks, which is main.go. KIND is one of:
#
#	tcp, http  a new connection for each check
#	https      the same, and the certificate is verified
#	redis      PING on a new connection; check.redis is written in Lua
#	memcached  version and quit, likewise
#	smtp       the greeting, EHLO and QUIT, likewise; the variable BENCH has the path of bench-checks, which is the server
#	json       a script gets a page over a kept connection, and reads a field of its JSON
#	json-close the same with the header "Connection: close"
#	function   as json-close for nginx, but LuaVS uses check.http with a function, which decodes the whole page
#	path       the same, but the function decodes only the value at a path, as in the README
#	http-json  as json for nginx, but LuaVS uses check.http { json = ... }, with a new connection for each check
#
# The JSON page has 55 bytes. For the kinds function and path, the variable PAGE may have a size in KiB for page.sh.
#
# It prints the CPU time for each check in microseconds, the checks a second, and the program's
# resident and anonymous memory in bytes. The checks are counted, so a program that falls behind does not look cheap.
set -eu
# In a network namespace of its own, all addresses are one server that nobody else asks.
if [ -z "${ALONE:-}" ]; then
	# shellcheck disable=SC2016 # the other shell expands them
	ALONE=1 exec unshare -rn sh -c 'ip link set lo up && exec "$0" "$@"' "$0" "$@"
fi
program=$1 kind=$2 servers=$3 seconds=$4
here=$(realpath "$(dirname "$0")")
port=8080
status_port=8081
modules=/usr/lib/nginx/modules
PATH=$PATH:/usr/sbin

# A server is healthy if its page has this value in this field.
field=status healthy=ok
[ -z "${PAGE:-}" ] || field=components.db.status healthy=UP

fail() {
	echo "$program $kind: $*" >&2
	exit 1
}

dir=$(mktemp -d)
pids=
finish() {
	for p in $pids; do kill "$p" 2>/dev/null || true; done
	wait
	rm -rf "$dir"
}
trap finish EXIT
trap 'exit 130' INT TERM
# shellcheck disable=SC3045 # dash and bash have it
ulimit -n "$(ulimit -H -n)"
cd "$dir"

# start runs a command in the background.
start() {
	"$@" >>log 2>&1 &
	pid=$!
	pids="$pids $pid"
}

# addresses prints an address of 127.0.0.0/8 for each server.
addresses() {
	awk -v n="$servers" -v p="$port" 'BEGIN { for (i = 0; i < n; i++) printf "127.1.%d.%d:%d\n", i / 250, i % 250 + 1, p }'
}

start_nginx() { # NAME MAIN-DIRECTIVES HTTP-DIRECTIVES
	cat >"$1.conf" <<CONF
$2
user root; daemon off; master_process off; pid $1.pid; error_log stderr;
events { worker_connections 9000; }
http {
	access_log off;
	client_body_temp_path a; proxy_temp_path b; fastcgi_temp_path c; uwsgi_temp_path d; scgi_temp_path e;
	$3
}
CONF
	start nginx -e stderr -p "$dir" -c "$1.conf"
}

start_server() {
	tls=
	case $kind in
	redis)
		start redis-server --port $port --bind 0.0.0.0 --protected-mode no --save ''
		return
		;;
	memcached)
		start memcached --user root --port $port --threads 1 --conn-limit 4096
		return
		;;
	smtp)
		start "$BENCH" -smtp ":$port"
		return
		;;
	https)
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out certificate.pem \
			-subj /CN=farm.test -addext subjectAltName=DNS:farm.test 2>>log
		tls='ssl; ssl_certificate certificate.pem; ssl_certificate_key key.pem; ssl_protocols TLSv1.2 TLSv1.3'
		;;
	esac
	page='{"status":"ok","load":0.25,"queue":3,"version":"1.4.2"}'
	health="return 200 '$page';"
	if [ -n "${PAGE:-}" ]; then
		"$here/page.sh" "$PAGE" >health
		health="root $dir; sendfile on;"
	fi
	start_nginx server '' "
	server {
		listen $port backlog=4096 $tls;
		location / { default_type text/plain; return 200 'ready\n'; }
		location /health { default_type application/json; $health }
	}
	server { listen $status_port; location / { stub_status; } }"
}

# checks prints how many checks have arrived so far. A TCP check never reaches the server's program,
# and the SMTP server keeps no count, so the kernel counts those and the checks of memcached (ActiveOpens, RFC 4022).
checks() {
	case $kind in
	tcp | memcached | smtp) awk '/^Tcp:/ { if (!col) { for (i = 1; i <= NF; i++) if ($i == "ActiveOpens") col = i } else print $col }' /proc/net/snmp ;;
	redis) redis-cli -p $port info commandstats | awk -F '[=,]' '/^cmdstat_ping:/ { n = $2 } END { print n + 0 }' ;;
	*) curl -sS --noproxy '*' "http://127.0.0.1:$status_port/" | awk 'NR == 3 { print $3 }' ;;
	esac
}

start_haproxy() {
	http='option httpchk GET /
  http-check expect status 200'
	tls=
	case $kind in
	tcp) check= ;;
	http) check=$http ;;
	https) check=$http tls='check-ssl verify required ca-file certificate.pem verifyhost farm.test check-sni farm.test' ;;
	redis) check='option redis-check' ;;
	memcached) check='option tcp-check
  tcp-check send version\r\n
  tcp-check expect string VERSION
  tcp-check send quit\r\n' ;;
	smtp) check='option smtpchk EHLO localhost' ;;
	*) fail "no such check" ;;
	esac
	cat >haproxy.cfg <<CONF
global
  maxconn 100
  stats socket $dir/haproxy.sock
defaults
  mode tcp
  timeout connect 1s
  timeout client 1s
  timeout server 1s
backend farm
  $check
$(addresses | awk -v tls="$tls" '{ printf "  server s%d %s check inter 1s %s\n", NR, $1, tls }')
CONF
	start haproxy -db -f haproxy.cfg
}

start_nginx_checks() {
	case $kind in
	json | http-json) header= ;;
	json-close | function | path) header='Connection: close\r\n' ;;
	*) fail "no such check" ;;
	esac
	[ -e $modules/ngx_http_lua_module.so ] || fail "needs the Debian packages libnginx-mod-http-lua and lua-cjson"
	addresses >servers.txt
	start_nginx checks "load_module $modules/ndk_http_module.so; load_module $modules/ngx_http_lua_module.so;" \
		"lua_max_pending_timers 9000; lua_max_running_timers 9000;
		init_by_lua_block { EXTRA_HEADER = '$header' function IS_HEALTHY(page) return page.$field == '$healthy' end }
		init_worker_by_lua_file $here/nginx_checks.lua;"
}

start_floor() {
	[ "$kind" = json ] || fail "no such check"
	addresses >servers.txt
	start "$program"
}

start_luavs() {
	url="'http://' .. rs.addr .. '/health'"
	case $kind in
	tcp | http | redis | memcached | smtp) check="$kind {" ;;
	https) check="https { server_name = 'farm.test', roots = '$dir/certificate.pem'," ;;
	http-json) check="http { path = '/health', json = { status = 'ok' }," ;;
	function) check="http { path = '/health', function(response) return try(response:json()).$field == '$healthy' end," ;;
	path) check="http { path = '/health', function(response) return try(response:json '$field') == '$healthy' end," ;;
	json) check="lua { function(rs) return try(http.get($url)):json().status == 'ok' end," ;;
	json-close) check="lua { function(rs) return try(http.get($url, { headers = { Connection = 'close' } })):json().status == 'ok' end," ;;
	*) fail "no such check" ;;
	esac
	cat >policy.lua <<LUA
virtual_server "10.0.0.1:80" {
  check = check.$check every = "1s", timeout = "1s" },
$(addresses | sed 's/.*/  real_server "&" {},/')
}
LUA
	start "$program" run --dataplane memory --state none --listen "$dir/luavs.sock" policy.lua
}

# used prints the CPU time of the program's threads so far, user and system, in nanoseconds.
used() { cat "/proc/$pid/task/"*/schedstat | awk '{ sum += $1 } END { printf "%.0f", sum }'; }

memory() { awk '/^(VmRSS|RssAnon)/ { printf "%d ", $2 * 1024 }' "/proc/$pid/status"; }

start_server
sleep 1 # until it listens
case $program in
haproxy) start_haproxy ;;
nginx) start_nginx_checks ;;
*/bench-checks) start_floor ;;
*) start_luavs ;;
esac
sleep 4 # until every server was checked and the runs are spread evenly
kill -0 "$pid" 2>/dev/null || fail "$(tail log)"
first=$(checks) before=$(used)
sleep "$seconds"
after=$(used) last=$(checks)
[ "$last" -gt "$first" ] || fail "no check has arrived: $(tail log)"
! grep -Ei 'is DOWN|\[error\]|level=(warn|error)' log | head -n 3 | grep . >&2 || echo "$program $kind: some checks failed" >&2
echo "$((after - before)) $((last - first)) $seconds $(memory)" | awk '{ print $1 / 1000 / $2, $2 / $3, $4, $5 }'
