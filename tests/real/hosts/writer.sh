#!/bin/sh
# A service that writes files until it is stopped, and one more a second later.
# /var/tmp/NAME lists each file that it wrote, and each error.
#
#	writer.sh DIRECTORY NAME
exec >"/var/tmp/$2" 2>&1
put() { echo "$1" >"$directory/$1" && echo "$1"; } # name
directory=$1/$2
mkdir "$directory" || exit
stopped=
trap 'stopped=1' TERM
i=0
while [ -z "$stopped" ]; do
	put $((i += 1))
	sleep 0.05
done
sleep 1
put last
