# The promises of docs/reference/permissions.md: a function for each party of its table, and for each later paragraph.

policy_author() {
	prints 10.0.3.1 evaluate 'for _, s in ipairs(ipvs.services()) do print(s) end'
	prints 200 evaluate 'http.get("http://127.0.0.1:9757/metrics").status'
	prints nil evaluate 'rawget(_G, "private")'
	for name in 'io.open' 'os.execute' 'loadfile'; do not evaluate "$name('/var/lib/luavs/written', 'w')"; done
	refuses --allow-exec evaluate 'exec.run { "id" }'
	refuses --allow-files evaluate 'file.read "/etc/passwd"'
	refuses --allow-env evaluate 'env.get "OF_THE_DAEMON"'

	trap 'rm -f /etc/luavs/new.lua /etc/luavs/*.json; luavs reload' EXIT
	echo '{"text": "of its directory"}' >/etc/luavs/own.json
	echo 'print(data.load("own.json").text) every("1h", print)' >/etc/luavs/new.lua
	luavs reload
	grep 'of its directory' log
	echo 'data.load "second.lua"' >/etc/luavs/new.lua
	refuses 'want a name that ends with' luavs reload
	echo '{}' >/etc/outside.json
	ln -s ../outside.json /etc/luavs/link.json
	echo 'data.load "link.json" every("1h", print)' >/etc/luavs/new.lua
	refuses escapes luavs reload
	echo 'vrrp "web" { interface = "lo", id = 1, addresses = "10.7.0.1" }' >/etc/luavs/new.lua
	refuses --allow-address luavs reload
}
try 'A policy author' policy_author

root_and_daemon_user() {
	for user in root luavs; do
		prints 42 as $user luavs eval --policy policy.lua '6 * 7'
		as $user cat /etc/luavs/policy.lua /var/lib/luavs/state.db >/dev/null
	done
}
try 'Root and the daemons user' root_and_daemon_user

# only_routes USER SOCKET PATTERN wants a member of a group to be refused all else, on both sockets.
only_routes() {
	for route in GET/v1/{status,outlook,journal} GET/metrics POST/v1/{report,order,reload,jobs/run,jobs/cancel,jobs/dismiss,eval,eval/complete,keys}; do
		[[ $route =~ $3 ]] || prints refused as "$1" curl -s --unix-socket "$2" -X "${route%%/*}" "http://luavs/${route#*/}"
	done
	not as "$1" curl -s --unix-socket $socket http://luavs/v1/status
}

status_group() {
	prints web1 as watcher luavs status --all
	as watcher luavs events
	prints luavs_ as watcher curl -s --unix-socket /run/luavs/luavs-status.sock http://luavs/metrics
	only_routes watcher /run/luavs/luavs-status.sock ^GET
	not as watcher luavs report pushed1 pass
}
try 'Members of --status-group' status_group

report_group() {
	as reporter luavs report pushed1 pass from the group
	wait_for shows pushed 'from the group'
	only_routes reporter /run/luavs/luavs-report.sock /report
	not as reporter luavs status
}
try 'Members of --report-group' report_group

metrics_address() {
	prints web1 curl -s $metrics/metrics
	for path in status outlook journal; do responds 404 $metrics/v1/$path; done
	for path in order reload eval keys; do responds 404 $metrics/v1/$path -d '{}'; done
}
try 'Anyone who can reach the --metrics address' metrics_address

# click KEY CODE VERB sends a command for the server other1 as the page of the dashboard does.
click() {
	local command='"do": "'$3'", "service": "tcp 10.0.0.2:80", "server": "other1", "why": "a test"' forecast=none
	if with "$1" 200 $dashboard/v1/forecast -H 'Content-Type: application/json' -d "{$command}"; then forecast=$(jq -r .fingerprint body); fi
	order "$1" "$2" $dashboard "{$command, \"forecast\": \"$forecast\"}"
}

dashboard_key() {
	full=$(luavs dashboard | sed -n 's/.*#key=//p')
	seeing=$(luavs dashboard --see-only | sed -n 's/.*#key=//p')
	responds 401 $dashboard/v1/outlook
	for key in "$full" "$seeing"; do with "$key" 200 "$dashboard/v1/outlook?events=5"; done
	click "$seeing" 403 drain
	for verb in drain maintenance resume; do wait_for click "$full" 200 $verb; done # the state that it has seen may be stale
	for verb in weight add remove yield; do click "$full" 400 $verb; done
	for path in reload eval keys report; do with "$full" 405 $dashboard/v1/$path -d '{}'; done
	with "$full" 403 $api/v1/status
}
try 'Anyone who has a dashboard key and can reach the dashboard' dashboard_key

api_key() {
	reading=$(new_key reading)
	reporting=$(new_key reporting --role report)
	operating=$(new_key operating --role operate)
	limited=$(new_key limited --role operate --service other --add 127.0.1.0/24)
	report='{"server": "pushed1", "outcome": "pass"}'
	drain='{"do": "drain", "server": "other1"}'

	for path in v1/status v1/journal metrics; do with "$reading" 200 $api/$path; done
	with "$reading" 403 $api/v1/report -d "$report"
	with "$reporting" 200 $api/v1/report -d "$report"
	order "$reporting" 403 $api "$drain"
	order "$operating" 200 $api "$drain"
	order "$operating" 200 $api '{"do": "resume", "server": "other1"}'
	prints operating luavs events
	for path in reload jobs/run jobs/cancel jobs/dismiss eval eval/complete keys; do with "$operating" 403 $api/v1/$path -d '{}'; done

	order "$operating" 403 $api '{"do": "add", "service": "other", "server": "127.0.1.1:80"}'
	order "$limited" 403 $api '{"do": "add", "service": "other", "server": "127.0.2.1:80"}'
	order "$limited" 200 $api '{"do": "add", "service": "other", "server": "127.0.1.1:80"}'
	order "$limited" 200 $api '{"do": "remove", "service": "other", "server": "127.0.1.1:80"}'
	order "$limited" 403 $api '{"do": "yield"}'
	not order "$limited" 200 $api '{"do": "drain", "server": "web1"}'
	for url in $api/{v1/status,v1/journal,metrics} $dashboard/v1/outlook; do
		with "$limited" 200 "$url"
		grep -q other body
		not grep -E 'web1|pushed|hourly' body
	done
	click "$reading" 403 drain
}
try 'Anyone who has an API key and can reach the --api address or the dashboard' api_key

# statuses COUNT [OPTION...] prints the distinct statuses of so many requests on one connection.
statuses() { curl -s --cacert api.crt -o /dev/null -w '%{http_code}\n' "${@:2}" "$api/v1/journal?limit=1&n=[1-$1]" | sort -u | xargs; }

no_key() {
	key=$(new_key unhurt)
	for path in v1/status v1/journal metrics; do responds 401 $api/$path; done
	order wrong 401 $api '{"do": "drain", "server": "web1"}'
	test "$(statuses 400)" = '401 429'
	test "$(statuses 100 -H "Authorization: Bearer $key")" = 200
}
try 'Anyone else who can reach the --api address' no_key

# has_small_daemon wants the daemon never to have used 200 MiB.
has_small_daemon() { test "$(awk '/^VmHWM/ { print $2 }' "/proc/$(daemon_pid)/status")" -lt $((200 * 1024)); }

# has_safe_output wants no command to pass on the escape sequence of server.sh.
has_safe_output() {
	{ luavs status --all; luavs events; luavs why "$1"; cat log; } >shown 2>&1
	grep -q wiped shown
	not grep -e $'\e' -e '^forged' shown
}

real_server() {
	wait_for shows web1 '"state":"up"'
	wait_for shows server-redirect 'which is not this server'
	not grep elsewhere requests-127.0.0.3
	wait_for shows server-silent 'within 3s'
	wait_for shows server-endless '"state":"down"'
	has_small_daemon
	wait_for shows server-escape wiped
	has_safe_output server-escape
}
try 'A real server' real_server

source_owner() {
	wait_for shows source-list 127.0.0.9:8080
	wait_for shows source-silent 'within 5s'
	wait_for shows source-endless 'larger|longer|more than'
	has_small_daemon
	wait_for shows source-escape-list wiped
	has_safe_output source-escape-list
}
try 'Whoever controls a source, such as a file, DNS name or HTTP endpoint' source_owner

web_page() {
	responds 200 --unix-socket $socket http://localhost/v1/status
	responds 403 --unix-socket $socket http://localhost/v1/reload -X POST -H 'Origin: https://www.example.org'
	responds 403 --unix-socket $socket http://localhost/v1/status -H 'Sec-Fetch-Site: cross-site'
	responds 403 --unix-socket $socket http://www.example.org/v1/status
}
try 'A web page in your browser' web_page

secrets() {
	wait_for grep -q TopSecretToken requests-127.0.0.2
	{ luavs status --all; luavs status --json; luavs events; curl -s $metrics/metrics; } >shown
	grep -q hidden: shown
	systemctl restart luavs # which saves the state
	not grep -a TopSecret shown log /var/lib/luavs/*

	prints 200 evaluate 'http.get("http://127.0.0.2:8080/redirect", { follow = true, bearer = "Private", headers = { ["X-Own"] = "Private" } }).status'
	prints 307 evaluate 'http.post("http://127.0.0.2:8080/redirect", { follow = true, body = "Private" }).status'
	grep Private requests-127.0.0.2
	test "$(grep -c elsewhere requests-127.0.0.3)" = 1
	not grep Private requests-127.0.0.3
}
try 'Secrets' secrets

api_address() {
	run="luavs run --dataplane memory --dashboard none --state none --listen /mnt/other.sock"
	refuses --api-certificate $run --api :9758 second.lua
	$run --api 127.0.0.1:9756 second.lua >second.log 2>&1 &
	wait_for grep 'cannot listen; will retry.*in use' second.log
	kill $!

	key=$(new_key renewal)
	new_certificate
	wait_for with "$key" 200 $api/v1/status
	trap new_certificate EXIT
	echo damaged >/etc/luavs/api.crt
	wait_for eval 'luavs status | grep "PROBLEM.*previous certificate"'
	with "$key" 200 $api/v1/status
}
try 'The API address' api_address

life_of_keys() {
	# Midnight may pass while the key is created, so it can expire on either of two days.
	earliest_expiry=$(date -d '90 days' +%F)
	kept=$(new_key kept)
	latest_expiry=$(date -d '90 days' +%F)
	first=$(new_key twice)
	second=$(new_key twice)
	brief=$(new_key brief --for 1s)
	luavs key list | grep kept | grep -F -e "$earliest_expiry" -e "$latest_expiry"
	luavs key revoke twice
	crashed=$(daemon_pid)
	kill -KILL "$crashed"
	wait_for eval 'test "$(daemon_pid)" != "$crashed" && systemctl is-active luavs'
	with "$kept" 200 $api/v1/status
	for key in "$first" "$second" "$brief"; do wait_for with "$key" 401 $api/v1/status; done
	not grep -aF -e "$kept" log /var/lib/luavs/*
}
try 'The life of keys' life_of_keys

another_machine() {
	export LUAVS_KEY=$(new_key remote) LUAVS_ROOTS=/mnt/api.crt
	LUAVS_API=$api HTTPS_PROXY=http://127.0.0.3:8080 prints web1 as stranger luavs status --all
	LUAVS_API=http://10.0.0.1:9756 refuses https luavs status
	LUAVS_API=http://127.0.0.2:8080/redirect not luavs status
	grep -qF -e "$LUAVS_KEY" requests-127.0.0.2
	not grep -F -e "$LUAVS_KEY" requests-127.0.0.3
}
try 'Commands on another machine' another_machine

limits() {
	key=$(new_key busy --role operate)
	head -c 80000 /dev/zero | tr '\0' x >large
	not with "$key" 200 $api/v1/status --http1.1 -H "X-Large: $(cat large)"
	not order "$key" 200 $api '{"do": "drain", "server": "other1", "why": "'"$(cat large)"'"}'
	grep 'too large' body
	test "$(statuses 2000 -H "Authorization: Bearer $key")" = '200 429'

	for _ in $(seq 200); do exec {idle}<>/dev/tcp/127.0.0.1/9756; done
	wait_for with "$key" 200 $api/v1/status
	timeout 25 cat <&$idle # the daemon closes a connection without a handshake
}
try 'Limits of requests' limits

# run_program COMMAND prints the exit code and the output of a shell command that the policy runs.
run_program() { evaluate "local r = try(exec.shell([[$1]])) print('exit ' .. r.code) print(r.stdout) print(r.stderr)"; }

is_confined() {
	prints "$1" run_program 'id -un'
	prints 'none: 3' run_program "echo none: \$(grep -cE '^Cap(Eff|Prm|Amb):\s0+$' /proc/self/status)"
	prints 'not permitted' run_program 'ip addr add 10.9.0.1/32 dev lo' # which needs the same capability as IPVS
	prints PATH= run_program env
	not grep -E 'OF_THE_DAEMON|LUAVS|NOTIFY_SOCKET' said
	prints 'open: 0 1 2 3.' run_program 'echo open: $(ls /proc/self/fd).' # ls opens the last one
	prints 'terminal: 0' run_program "echo terminal: \$(cut -d ' ' -f 7 /proc/self/stat)"
}

program() {
	restart_with --allow-exec
	is_confined luavs

	cp user.conf /etc/systemd/system/luavs.service.d/
	systemctl daemon-reload
	restart_with --allow-exec --exec-user luavs-programs
	is_confined luavs-programs
	for path in /etc/luavs/policy.lua /var/lib/luavs/state.db; do prints 'Permission denied' run_program "cat $path"; done
	prints 'exit 7' run_program "curl -s --unix-socket $socket http://luavs/v1/status"
}
try 'A program started by a policy' program

other_users() {
	restart_with --allow-exec
	for path in /run/luavs/*.sock; do not as stranger curl -s --unix-socket "$path" http://luavs/v1/status; done
	for path in /etc/luavs/* /var/lib/luavs/* "/proc/$(daemon_pid)/environ"; do refuses 'Permission denied' as stranger cat "$path"; done

	mkdir -p /opt/app /opt/open
	for path in /opt/{good,foreign,writable,app/health,open/health}; do
		printf '#!/bin/sh\necho it ran\n' >"$path"
		chmod 755 "$path"
	done
	install -o stranger /bin/sh /opt/interpreter
	sed 's|/bin/sh|/opt/interpreter|' /opt/good | install /dev/stdin /opt/script
	chown stranger /opt/foreign /opt/app
	chmod 777 /opt/writable /opt/open
	prints 'it ran' evaluate 'try(exec.run { "/opt/good" }).stdout'
	for path in /opt/{foreign,writable,app/health,open/health,script}; do
		refuses 'control LuaVS' evaluate "try(exec.run { '$path' })"
		echo "virtual_server '10.0.4.1:80' { check = check.exec { '$path' }, real_server '127.0.0.7:80' }" >named.lua
		prints 'the daemon will refuse to run /opt/' luavs check named.lua
	done

	luavs check /etc/luavs 2>&1 | not grep warning
	echo 'require "lib.part" virtual_server "10.0.4.2:80" { real_server "127.0.0.7:80" }' >new.lua
	mkdir /etc/luavs/lib
	for spoil in 'chmod 666 new.lua' 'chown stranger new.lua' 'chmod 666 lib/part.lua' 'chmod 777 lib'; do
		install -m 644 /dev/null /etc/luavs/lib/part.lua
		install -m 644 new.lua /etc/luavs/
		(cd /etc/luavs && $spoil)
		prints 'the daemon will refuse to load /etc/luavs/' luavs check /etc/luavs
		refuses 'control LuaVS' luavs reload
	done
	chmod 755 /etc/luavs/lib
	luavs reload
}
try 'Other local users' other_users
