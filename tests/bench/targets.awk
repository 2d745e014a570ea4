# Passes lines "figure NAME VALUE" on, and says after each whether it reaches its
# target. The first pattern of targets.txt that matches NAME counts.
#
#	awk -f targets.awk targets.txt -
NR == FNR {
	if (NF && !/^#/) {
		pattern[++count] = "^" $1 "$"
		limit[count] = $2
		sign[count] = $3 == "most" ? -1 : 1
	}
	next
}
{
	print
	for (i = 1; i <= count && $2 !~ pattern[i]; i++)
		continue
	if (i <= count)
		print "target", $2, limit[i], (sign[i] * ($3 - limit[i]) >= 0 ? "reached" : "missed")
}
