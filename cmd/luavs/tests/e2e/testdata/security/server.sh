#!/bin/bash
# Responds to one HTTP request on standard input, as a real server or a source that may misbehave.
read -r _ path _
request=$path
while read -r line && [ "$line" != $'\r' ]; do request+=" $line"; done
echo "$request" >>"/mnt/requests-$1"
respond() { printf 'HTTP/1.0 %s\r\n%b\r\n%b' "$@"; }
case $path in
/redirect*) respond '307 Moved' 'Location: http://127.0.0.3:8080/elsewhere\r\n' '' && timeout 1 cat >/dev/null ;;
/silent) cat >/dev/null ;;
/endless) respond '200 OK' '' '[' && yes '"127.0.0.2:8080",' ;;
/escape) respond $'500 \e[2Jwiped' '' '\e[2Jwiped\nforged' ;;
/list) respond '200 OK' '' '["127.0.0.9:8080"]' ;;
/escape-list) respond '200 OK' '' '["\\u001b[2Jwiped", {"addr": "127.0.0.8:8080", "name": "\\u001b[2Jwiped"}]' ;;
*) respond '200 OK' '' 'ok' ;;
esac
