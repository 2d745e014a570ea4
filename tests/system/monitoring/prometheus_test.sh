#!/usr/bin/env bash
# Debian's Prometheus scrapes a cluster with the files of contrib/monitoring.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

sh tests/runner/unpack.sh prometheus "$B/prometheus" || exit 1
# Since Debian 13, promtool is a package of its own.
[ -x "$B/prometheus/usr/bin/promtool" ] || sh tests/runner/unpack.sh promtool "$B/promtool" || exit 1
PATH=$B/prometheus/usr/bin:$B/promtool/usr/bin:$PATH
FILES=contrib/monitoring

get() { in_node 1 curl -fsS --noproxy '*' -m 60 "$@"; }
is_clean() { # N
	get "http://10.77.7.$1:7103/metrics" >"$W/metrics" &&
		promtool check metrics <"$W/metrics" &&
		! sed '/^#/d; s/ [^ ]*$//' "$W/metrics" | sort | uniq -d | grep .
}
has_result() { # query
	get http://127.0.0.1:9090/api/v1/query --data-urlencode "query=$1" |
		grep -q '"result":\[{'
}
dashboard_queries() {
	python3 - "$FILES/dashboard.json" <<-'EOF'
		import json, sys
		for panel in json.load(open(sys.argv[1]))["panels"]:
		    for target in panel.get("targets", []):
		        print(target["expr"].replace("$job", "raftfs").replace("$__rate_interval", "5m"))
	EOF
}

extra_conf='metrics { address = "0.0.0.0" }
supervisor { watchdog = 0s restarts = 1 }'
world 3
start 1 2 3
sed 's/192\.0\.2/10.77.7/g; s/scrape_interval: .*/scrape_interval: 3s/; s/15s/1s/' \
	"$FILES/prometheus.yml" >"$W/prometheus.yml"
sed '/^ *for:/d' "$FILES/alerts.yml" >"$W/alerts.yml"
"$ON" 1 setpriv --pdeathsig KILL prometheus \
	--config.file="$W/prometheus.yml" --storage.tsdb.path="$W/tsdb" \
	--web.listen-address=127.0.0.1:9090 >"$W/prometheus.log" 2>&1 &
prometheus=$!

promtool check config "$FILES/prometheus.yml" >/dev/null &&
	promtool test rules "$FILES/alerts_test.yml"
ok "the alert rules pass their tests" $?
codes=$(grep -oP '^\tKIND\(\K[A-Z_]+' health/faults.c | sort)
[ -n "$codes" ] && diff - <(grep -o '{code=.*' "$FILES/alerts.yml" | grep -oE '[A-Z_]+' | sort) <<<"$codes"
ok "each fault code is in one rule" $?
wait_until 30 serving && wait_until 30 rfs 1 put "$SELF" /file &&
	wait_until 30 has_result 'sum(raftfs_up) == 12'
ok "Prometheus finds four daemons on each of three nodes" $?
is_clean 1 && is_clean 2 && is_clean 3
ok "promtool accepts their metrics, and no series occurs twice" $?

hold_storaged() {
	kill_if_running 3 storaged
	has_result 'raftfs_daemon_held{node="n3",daemon="storaged"} == 1'
}
wait_until 30 hold_storaged &&
	wait_until 30 has_result 'count(raftfs_fault{code="DAEMON_HELD",node="n3"}) == 3'
ok "every node reports a held daemon of n3" $?
wait_until 30 has_result 'count(ALERTS{alertstate="firing",code="DAEMON_HELD",node="n3"}) == 1'
ok "one alert fires for it" $?
is_clean 1 && is_clean 3
ok "the metrics are clean during the fault" $?

mapfile -t queries < <(dashboard_queries)
answered=0
for query in "${queries[@]}"; do
	wait_until 10 has_result "$query" || { echo "no result: $query"; break; }
	answered=$((answered + 1))
done
[ "$answered" = "$(grep -c '"expr"' "$FILES/dashboard.json")" ]
ok "each query of the dashboard has a result ($answered)" $?
finish "$prometheus"
