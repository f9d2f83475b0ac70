# An upgrade of a pair of proxies moves no VIP and cuts no connection, unless the flags change too.
. testdata/ansible/site.sh
settle=0

cat >policies/web.lua.j2 <<'END'
vrrp "web" { interface = "eth0", id = 51, addresses = { "10.0.0.1" }, peers = { "10.0.0.2", "10.0.0.3" } }
virtual_server "10.0.0.1:80" { check = check.tcp {}, real_server "192.168.0.1:80" }
virtual_server "10.0.0.1:7" { real_server "192.168.0.1:7" }
END
sed -i '/^luavs_flags:/a\  - --dataplane=proxy\n  - --proxy-vips' group_vars/directors.yml
sed -i /net.ipv4.vs/d group_vars/directors.yml # This kernel need not have IPVS.
on web1 systemd-run busybox nc -ll -p 7 -e cat

echoes() {
	echo "$1" >&3
	read -r -t 60 line <&3
	test "$line" = "$1"
}
has_yielded() { on "$1" luavs events --json | jq -es 'any(.kind == "yield")'; }

play site.yml
wait_for status lb1 '.vips[0].state == "master" and .vips[0].peer'
exec 3<>/dev/tcp/10.0.0.1/7
echoes before

: a new package
cp "$NEWER" luavs.deb
play site.yml
echoes after
status lb1 '.version == "99.0.0" and .vips[0].state == "master"'
status lb2 '.version == "99.0.0" and .vips[0].state == "backup"'
not has_yielded lb1

: another package, with a policy that needs a new flag
cp "$PACKAGE" luavs.deb
echo 'env.get "SITE"' >>policies/web.lua.j2
sed -i '/^luavs_flags:/a\  - --allow-env=SITE' group_vars/directors.yml
play site.yml --limit lb1
status lb1 '.version != "99.0.0" and .vips[0].state == "backup"'
has_yielded lb1
