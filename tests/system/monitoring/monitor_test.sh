#!/usr/bin/env bash
# raftfs-monitor: its HTTP, its port, and that the node does not depend on it.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

URL=http://127.0.0.1:7103
get() { in_node 1 curl -s --noproxy '*' -m 120 "$@"; }
answers() { [ "$(get -o /dev/null -w '%{http_code}' "${@:2}")" = "$1" ]; } # status, curl's arguments
is_up() { get "$URL/metrics" | grep -qx "raftfs_up{node=\"n1\",daemon=\"$1\"} $2"; }
configure() { # options of the section metrics
	extra_conf="supervisor { watchdog = 0s restarts = 1 stop_timeout = 300s }
		metrics { interval = 1s $1 }"
	node_conf 1 >"$W/n1/new.conf" && mv "$W/n1/new.conf" "$W/n1/raftfs.conf"
}
reload() { configure "$1" && kill -HUP "${supervisor_pid[1]}"; }
hold() { # daemon
	kill_if_running 1 "$1"
	grep "$1 died: .*now held" "$W/n1/log"
}

world 1
configure ''

# --- the port is taken
"$ON" 1 setpriv --pdeathsig KILL python3 -uc '
import signal, socket
print(server := socket.create_server(("127.0.0.1", 7103)))
signal.pause()' >"$W/other" &
other=$!
wait_until 10 test -s "$W/other"
start 1
warned_once() { [ "$(grep -c 'cannot listen on 127.0.0.1 port 7103' "$W/n1/log")" = 1 ]; }
wait_until 30 rfs 1 status && wait_until 10 warned_once && keeps_for 3 warned_once
ok "a taken port is one warning, and the node is healthy" $?
finish "$other"
wait_until 10 is_up raftd 1
ok "the monitor takes the port once it is free" $?

# --- requests
answers 000 http://10.77.7.1:7103/
ok "it listens only on loopback" $?
answers 200 -H 'Host: localhost:8080' "$URL/" &&
	answers 421 -H 'Host: other.example:7103' "$URL/page.json"
ok "and there refuses names from DNS" $?
answers 200 --head "$URL/metrics" && answers 405 -d x "$URL/" && answers 404 "$URL/raftfs.conf" &&
	! answers 200 -X GET -d x "$URL/" && ! answers 200 -H "Long: $(printf %040000d 0)" "$URL/"
ok "it refuses other methods, other paths, bodies and long headers" $?
wait_until 30 rfs 1 put "$SELF" /private-name && get "$URL/metrics" "$URL/page.json" >"$W/all" &&
	! grep -E "private-name|uid|$W" "$W/all"
ok "it shows no file name, user or path" $?
in_node 1 python3 - <<'EOF'
import select, socket
crowd = [socket.create_connection(("127.0.0.1", 7103), timeout=120) for _ in range(100)]
crowd[-1].sendall(b"GET /metrics HTTP/1.0\r\n\r\n")
assert b"raftfs_up" in crowd[-1].makefile("rb").read()
assert select.select(crowd[:-1], [], [], 0)[0], "none of the others was closed before"
EOF
ok "connections beyond the limit wait until idle ones are closed" $?
in_node 1 python3 - <<'EOF'
import contextlib, select, socket, time
def ask(text: bytes) -> socket.socket:
    client = socket.create_connection(("127.0.0.1", 7103), timeout=120)
    client.sendall(b"GET /metrics HTTP/1.0\r\n" + text)
    return client
def trickle_until_readable(awaited: list[socket.socket]) -> None:
    end = time.monotonic() + 120
    while awaited:
        assert time.monotonic() < end, f"{len(awaited)} are neither answered nor closed"
        for done in select.select(awaited, [], [], 0.5)[0]:
            awaited.remove(done)
        for client in slow:
            with contextlib.suppress(OSError):
                client.send(b"x")
slow = [ask(b"Slow: ") for _ in range(64)]
scraper = ask(b"\r\n")
trickle_until_readable([scraper])
assert b"raftfs_up" in scraper.makefile("rb").read()
trickle_until_readable(list(slow))
EOF
ok "clients that send slowly make room for others, and are closed at their deadline" $?

# --- daemons that hang, or are down
pause 1 raftd
wait_until 10 is_up raftd 0
ok "a hung daemon is raftfs_up 0" $?
resume 1
for daemon in storaged raftd timesyncd; do
	wait_until 30 hold $daemon && wait_until 10 is_up $daemon 0 &&
		get "$URL/page.json" | python3 -m json.tool >/dev/null
	ok "metrics and page are served without $daemon" $?
done

# --- the configuration
reload 'address = "0.0.0.0" port = 80'
wait_until 10 answers 200 -H 'Host: n1.example' http://10.77.7.1/metrics && answers 000 "$URL/"
ok "a reload moves it to another address" $?
reload 'address = "0.0.0.0" port = 7102'
wait_until 10 grep 'port 7102: storaged needs it' "$W/n1/log" && wait_until 30 serving
ok "it does not take the port of a daemon" $?
reload 'enabled = false'
wait_until 10 grep 'monitor stopped: exit 0' "$W/n1/log" && ! grep 'monitor died' "$W/n1/log"
ok "a reload stops it, and it never died" $?

# --- the node without its monitor
reload ''
wait_until 10 is_up timesyncd 1 && pause 1 monitor && kill -TERM "${supervisor_pid[1]}" &&
	wait_until 20 grep 'timesyncd stopped' "$W/n1/log"
ok "the daemons stop while the monitor hangs" $?
resume 1
stop 1
start 1
wait_until 30 hold monitor && wait_until 30 rfs 1 status
ok "a node whose monitor is held is healthy" $?
