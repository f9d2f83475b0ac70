#!/bin/sh
# the shop
VIP=10.0.2.1
RIP1="192.168.31.101"
IPVSADM=/sbin/ipvsadm
echo starting
case "$1" in
start)
  $IPVSADM -At $VIP:80 -srr
  $IPVSADM -at ${VIP}:80 -r $RIP1 -m -w2 # the old one
  ipvsadm --add-server --tcp-service=$VIP:80 \
    --real-server 192.168.31.102:8080 >/dev/null 2>&1
  ipvsadm -e -t $VIP:80 -r $RIP1 -m -w 5
  ipvsadm -A -t $VIP -p
  ipvsadm -a -t $VIP -r $RIP1
  ipvsadm -A -f 12
  ipvsadm -a -f 12 -r $RIP1 -m
  ipvsadm -Ln
  ;;
stop)
  ipvsadm -C
  ;;
esac
