# Installs LuaVS as the top of the unit says, and defines the functions that promises.sh uses.
export LUAVS_TEST_FLAGS=/etc/default/luavs LUAVS_TEST_USER=luavs
socket=/run/luavs/luavs.sock
api=https://127.0.0.1:9756
dashboard=http://127.0.0.1:9755
metrics=http://127.0.0.1:9757

# try SUBJECT FUNCTION runs a function, which ends at its first failing command, and shows its trace if it does.
try() {
	set +e
	(BASH_XTRACEFD=9; set -ex; "$2") >trace 2>&1 9>&1 # the trace must not reach the files that are searched
	if [ $? = 0 ]; then echo "kept: $1"; else echo "broken: $1"; tail -n 30 trace | cut -c -1000; fi
	set -e
}
not() { if "$@"; then return 1; fi; }
wait_for() {
	local deadline=$((SECONDS + 60))
	until "$@"; do
		[ $SECONDS -lt $deadline ]
		sleep 0.3
	done
}
as() { setpriv --reuid "$1" --regid "$1" --init-groups "${@:2}"; }

# prints TEXT COMMAND... wants a command to succeed and print a text. refuses wants it to fail and print the text.
prints() { "${@:2}" >said 2>&1 && grep -F -e "$1" said || { cat said; return 1; }; }
refuses() { not "${@:2}" >said 2>&1 && grep -F -e "$1" said || { cat said; return 1; }; }

# responds CODE URL [OPTION...] wants an HTTP status, and leaves the body in the file body.
responds() { test "$(curl -s -m 30 --cacert api.crt -o body -w '%{http_code}' "${@:2}")" = "$1"; }
with() { responds "$2" -H "Authorization: Bearer $1" "${@:3}"; }
order() { with "$1" "$2" "$3/v1/order" -H 'Content-Type: application/json' -d "$4"; }
new_key() { luavs key create "$@" 2>/dev/null; }

# shows SERVICE TEXT looks into the JSON status of one virtual server.
shows() { curl -s --unix-socket $socket "http://luavs/v1/status?find=$1" | grep -qE "$2"; }
evaluate() { luavs eval --policy policy.lua "$1"; }
daemon_pid() { systemctl show --property MainPID --value luavs; }

new_certificate() {
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 90 -subj /CN=luavs \
		-addext subjectAltName=IP:127.0.0.1 -keyout api.key -out api.crt 2>/dev/null
	install -m 640 -g luavs api.key api.crt /etc/luavs/
}

flags="--dataplane memory --log-level debug --status-group watcher --report-group reporter --metrics 127.0.0.1:9757"
flags+=" --api :9756 --api-certificate /etc/luavs/api.crt --api-key /etc/luavs/api.key"
restart_with() {
	echo "LUAVS_FLAGS=\"$flags $*\"" >/etc/default/luavs
	systemctl restart luavs
}

for name in stranger watcher reporter luavs-programs; do useradd --no-create-home --user-group $name; done
for ip in 127.0.0.2 127.0.0.3; do
	systemd-socket-activate --accept --inetd --listen $ip:8080 /mnt/server.sh $ip 2>/dev/null &
	wait_for curl -s -o /dev/null http://$ip:8080/
done
sed -n 's/^#   //p' luavs.service | grep -v systemctl | sh -eu
mkdir -p /etc/default /etc/systemd/system/luavs.service.d
printf '[Service]\nEnvironment=LUAVS_TEST_MAIN=1 OF_THE_DAEMON=1\nStandardError=append:/mnt/log\n' >/etc/systemd/system/luavs.service.d/test.conf
echo 'private = "of another policy" virtual_server "10.0.3.1:80" { real_server "127.0.0.6:8080" }' >second.lua
install -m 640 -g luavs second.lua /etc/luavs/
new_certificate
restart_with || { cat log; exit 1; }
