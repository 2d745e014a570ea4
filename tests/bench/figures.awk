# Turns lines "NAME ROUND SYSTEM VALUE" into "figure NAME.SYSTEM MEDIAN". For each peer of
# raftfs, "figure NAME.ratio_SYSTEM" is the median of raftfs over the peer within a round.
function median(list, n,    i, j, t) {
	for (i = 2; i <= n; i++)
		for (j = i; j > 1 && list[j - 1] > list[j]; j--) {
			t = list[j]; list[j] = list[j - 1]; list[j - 1] = t
		}
	return n % 2 ? list[(n + 1) / 2] : (list[n / 2] + list[n / 2 + 1]) / 2
}
function rate(name, who,    r, list, middle) {
	for (r = 1; r <= rounds; r++) list[r] = value[name, r, who]
	middle = median(list, rounds)
	printf "figure %s.%s " (middle < 1000 ? "%.4g" : "%.0f") "\n", name, who, middle
}
function ratio(name, who,    r, list) {
	for (r = 1; r <= rounds; r++) list[r] = value[name, r, "raftfs"] / value[name, r, who]
	printf "figure %s.ratio_%s %.3g\n", name, who, median(list, rounds)
}
{
	if (!(($1, $3) in seen)) {
		names[++count] = $1
		systems[count] = $3
		seen[$1, $3]
	}
	value[$1, $2, $3] = $4 + 0
	rounds = $2 > rounds ? $2 : rounds
}
END {
	for (i = 1; i <= count; i++) {
		rate(names[i], systems[i])
		if (systems[i] != "raftfs" && (names[i], "raftfs") in seen)
			ratio(names[i], systems[i])
	}
}
