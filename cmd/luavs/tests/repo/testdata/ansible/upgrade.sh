# Two empty machines become a pair with IPVS, and an upgrade under traffic fails no request.
. testdata/ansible/site.sh
settle=3

ask() {
	exec 3<>/dev/tcp/10.0.0.1/80 || return
	printf 'GET /healthz HTTP/1.0\r\n\r\n' >&3
	read -r -t 60 line <&3 && [[ $line = *200* ]]
}

# The client starts no programs, which are slow here.
client() {
	set +x
	mkfifo silence
	until test -e "$work/enough"; do
		if ask; then echo served; else echo failed; fi
		read -r -t 0.1 <>silence || true
	done
}

play site.yml
wait_for status lb1 '.vips[0].state == "master" and .vips[0].peer and .share.peers[0].state == "agrees"'
status lb2 '.vips[0].state == "backup"'
ask

: the backup goes first, although the inventory lists it last
client >requests &
cp "$NEWER" luavs.deb
play site.yml
touch "$work/enough"
wait $!
sort requests | uniq -c
grep -q served requests
not grep -q failed requests
test "$(grep -o '^changed: \[lb.' said | uniq | tr -dc 12)" = 21
status lb1 '.version == "99.0.0" and .vips[0].state == "backup" and .vips[0].fit'
status lb2 '.version == "99.0.0" and .vips[0].state == "master" and .vips[0].fit'
on lb1 luavs events --json | jq -es 'any(.kind == "yield")'
