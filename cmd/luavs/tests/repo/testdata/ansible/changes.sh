# What the playbooks change, and what they leave alone.
. testdata/ansible/site.sh
settle=0

snapshot() {
	for director in lb1 lb2; do
		on $director sh -c 'ls -lR --full-time /etc/luavs /etc/default/luavs /usr/bin/luavs 2>&1; ls /var/cache; systemctl show -P MainPID luavs'
	done
}
is_unchanged() { snapshot | diff before -; }
servers() { status "$1" "[.policies[].services[] | select(.name == \"$2\").servers[].state] == $3"; }

sed -i '/^luavs_flags:/a\  - --dataplane=proxy' group_vars/directors.yml
sed -i /net.ipv4.vs/d group_vars/directors.yml # This kernel need not have IPVS.
sed -i '/^luavs_files:/a\  - policies/lib\n  - policies/old.lua' group_vars/directors.yml
mkdir policies/lib
echo 'return "192.168.0.9:25"' >policies/lib/relay.lua
echo 'virtual_server "10.0.0.1:25" { name = "mail", real_server(require "lib.relay"), real_server "192.168.0.8:25" }' >policies/old.lua

: a dry run on empty machines shows the policy, hides the secret, and leaves nothing behind
snapshot >before
play site.yml --check --diff
grep '^+vrrp' said
not grep -f pair.secret said
is_unchanged

: the second run changes nothing
play site.yml
wait_for status lb1 '.share.peers[0].state == "agrees"'
test "$(on lb1 stat -c '%a %U %G' /etc/luavs/pair.secret)" = '640 root luavs'
snapshot >before
play site.yml
not grep 'changed=[1-9]' said
is_unchanged

: a conflict between two files on the last director changes no director
cp policies/web.lua.j2 good
echo 'virtual_server "10.0.0.1:{{ 25 if inventory_hostname == "lb2" else 26 }}" { real_server "192.168.0.7:25" }' >>policies/web.lua.j2
not play site.yml
grep 'fatal: \[lb2\].*10.0.0.1:25' said
is_unchanged
mv good policies/web.lua.j2

: a virtual server moves to another file with one reload, and keeps its maintenance
on lb1 luavs maintenance 192.168.0.9 --wait-cluster
mv policies/old.lua policies/new.lua
sed -i s/old.lua/new.lua/ group_vars/directors.yml
play site.yml
for director in lb1 lb2; do
	status $director '[.policies[] | select(.removed | not).name] == ["/etc/luavs/new.lua", "/etc/luavs/web.lua"]'
	servers $director mail '["maintenance", "up"]'
	grep -x "$(on $director systemctl show -P MainPID luavs)" before
done

: a slow check that breaks one server reaches only one director, also when the run is repeated
cp policies/new.lua good
sed -i 's|"192.168.0.8:25"|& , real_server "192.168.0.1:25" { check = check.tcp { every = "10s" } }|' policies/new.lua
for _ in first second; do
	not play site.yml
	grep 'are failing.*192.168.0.1:25' said
	test "$(grep -c 'TASK.*Reload the policies' said)" = 1
done
mv good policies/new.lua

: a restart waits for a running job, but not for ever
echo 'cron("0 0 29 2 *", { name = "long", once = false }, function() sleep "1d" end)' >>policies/new.lua
play site.yml
for director in lb1 lb2; do
	on $director luavs jobs --run long &
	wait_for status $director 'any(.policies[].work[]?; .name == "long")'
done
sed -i '/^luavs_flags:/a\  - --resync=20s' group_vars/directors.yml
play site.yml --limit lb1 &
wait_for grep -q 'RETRYING.*no job' said
on lb1 luavs jobs --cancel long
wait $!
not grep 'may interrupt' said
play site.yml --limit lb2 -e luavs_job_seconds=5
grep 'may interrupt long' said

: a deploy restarts each server while it is out on both directors
cat >observe.yml <<'END'
    - command: luavs why --json {{ inventory_hostname }}
      delegate_to: "{{ item }}"
      loop: "{{ groups.directors }}"
      register: seen
      failed_when: (seen.stdout | from_json)[0].in_rotation
END
sed -i '/^  tasks:/r observe.yml' deploy.yml
play deploy.yml
servers lb1 www '["up", "up"]'
servers lb2 www '["up", "up"]'

: it keeps the maintenance of an operator, and does not take the last server
on lb1 luavs maintenance web1 --wait-cluster
not play deploy.yml
grep '^web1 .*failed=0' said
servers lb2 www '["maintenance", "up"]'
on lb1 luavs resume web1 --wait

: it drains nothing while a director is away
on lb2 systemctl stop luavs
not play deploy.yml
servers lb1 www '["up", "up"]'
on lb2 systemctl start luavs

: it stops at a server that does not recover
on web1 rm /mnt/healthz
not play deploy.yml -e luavs_recovery_seconds=2
not grep '^web2 ' said

: a valid policy that takes all servers down reaches only one director
sed -i 's|check.http {.*}|check.http { path = "/missing", every = "1s" }|' policies/web.lua.j2
echo 'cron("0 0 29 2 *", { name = "endless", once = false }, function() sleep "1d" end)' >>policies/web.lua.j2
settle=10
not play site.yml
grep 'lb1 is not healthy' said
on lb2 grep /healthz /etc/luavs/web.lua

: an upgrade stops at an unhealthy director, also when it is repeated
# The job delays the handover of the proxy for a minute, in which the playbook must not judge the old version.
on lb1 luavs jobs --run endless &
wait_for status lb1 'any(.policies[].work[]?; .name == "endless")'
cp "$NEWER" luavs.deb
for _ in first second; do
	not play site.yml -e luavs_job_seconds=5
	grep 'fatal: \[lb1\]' said
	status lb1 '.version == "99.0.0"'
	status lb2 '.version != "99.0.0"'
done
