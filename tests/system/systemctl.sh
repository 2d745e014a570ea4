#!/bin/sh
# Stands in for systemctl in a root that was not booted: runs the commands of
# the installed unit. Its other settings have no effect.
set -eu
setting() { sed -n "s/^$1=+*//p" /usr/lib/systemd/system/raftfs.service; }
case $* in
'enable --now raftfs')
	USER=$(setting User) sh -c "$(setting ExecStartPre)"
	sh -c "exec $(setting ExecStart)" >>/var/log/raftfs.log 2>&1 &
	echo $! >/run/main.pid
	;;
'reload raftfs')
	MAINPID=$(cat /run/main.pid) sh -c "$(setting ExecReload)"
	;;
*) exit 1 ;;
esac
