# Passes lines "figure NAME VALUE" on, and says after each whether it reaches its
# target. The first pattern of targets.txt that matches NAME counts.
#
#	awk -f targets.awk targets.txt -
NR == FNR {
	if (NF && !/^#/) {
		pattern[++count] = "^" $1 "$"
		least[count] = $2
	}
	next
}
{
	print
	for (i = 1; i <= count && $2 !~ pattern[i]; i++)
		continue
	if (i <= count)
		print "target", $2, least[i], ($3 >= least[i] ? "reached" : "missed")
}
