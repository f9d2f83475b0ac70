# Grants the privileges of the manual to $user, the user of programs. Each job must fail before its step and work after it.
units=/etc/systemd/system

wait_for() { until "$@"; do sleep 0.1; done; }
fails_with() { if "${@:2}" >said 2>&1; then return 1; fi; cat said; grep -qE "$1" said; }
invocation() { systemctl show --property InvocationID --value "$1"; }
# follow runs a step of the manual, with $user in place of the user luavs.
follow() { sed -E "s/(== \")luavs/\1$user/" "$1" | sh -eu; }

: two services that do nothing
for name in nginx other; do
	printf '[Service]\nExecStart=/bin/sleep infinity\n' >$units/$name.service
done

: a socket that belongs to a group, and whose server records each request
groupadd --force docker
cat >$units/engine.socket <<'END'
[Socket]
ListenStream=/run/docker.sock
SocketGroup=docker
SocketMode=0660
Accept=yes
END
printf '[Service]\nExecStart=/bin/sh /mnt/engine.sh\nStandardInput=socket\n' >$units/engine@.service
cat >engine.sh <<'END'
sed '/^\r$/q' >>/mnt/requests
printf 'HTTP/1.1 204 No Content\r\n\r\n'
END

: LuaVS as the top of its unit installs it, with two more jobs that the rule must not allow
sed 's/"restart", "nginx"/"stop", "nginx"/; s/restart-nginx/stop-nginx/' service.lua >policy.lua
sed 's/nginx/other/' service.lua >other.lua
sed -n 's/^#   //p' luavs.service | grep -v systemctl | sh -eu
install -m 640 -g luavs service.lua socket.lua other.lua /etc/luavs/
mkdir $units/luavs.service.d
printf '[Service]\nEnvironment=LUAVS_TEST_MAIN=1\n' >$units/luavs.service.d/test.conf
flags="--dataplane memory --allow-exec --allow-socket /var/run/docker.sock"
if [ "$user" != luavs ]; then
	useradd --system --no-create-home "$user"
	cp user.conf $units/luavs.service.d/
	flags+=" --exec-user $user"
fi
echo "LUAVS_FLAGS=\"$flags\"" >/etc/default/luavs
systemctl daemon-reload
systemctl start dbus
systemctl start polkit engine.socket nginx other luavs

: restart a local service
denied='Access denied|authentication required'
before=$(invocation nginx)
fails_with "$denied" luavs jobs --run restart-nginx
follow rule.sh
wait_for luavs jobs --run restart-nginx # polkit notices the file in the background
test "$(invocation nginx)" != "$before"
fails_with "$denied" luavs jobs --run stop-nginx
fails_with "$denied" luavs jobs --run restart-other

: use a Unix socket, which the daemon does itself whatever the user of programs is
fails_with 'docker.sock: permission denied' luavs jobs --run restart-cache
follow group.sh
luavs jobs --run restart-cache
test "$(grep -c '^POST /containers/cache/restart ' requests)" = 1

: the socket is created anew
systemctl stop engine.socket
rm -f /run/docker.sock
fails_with 'docker.sock: no such file' luavs jobs --run restart-cache
systemctl start engine.socket
luavs jobs --run restart-cache
