/* The sync under way, and the two before it. */
#include "raftd/disk/synctime.h"

#include <sys/param.h>

void synctime_begin(struct synctime *time, int64_t now_raw_ns)
{
	time->began_raw_ns = now_raw_ns;
}

void synctime_end(struct synctime *time, int64_t now_raw_ns)
{
	if (time->began_raw_ns == 0)
		return;
	time->before_last_ns = time->last_ns;
	time->last_ns = now_raw_ns - time->began_raw_ns;
	time->began_raw_ns = 0;
	time->ended_raw_ns = now_raw_ns;
}

int64_t synctime_now_ns(const struct synctime *time, int64_t now_raw_ns)
{
	int64_t last_ns = now_raw_ns - time->ended_raw_ns < SYNCTIME_KEPT_NS
				  ? time->last_ns
				  : 0;

	if (time->began_raw_ns != 0)
		return MAX(last_ns, now_raw_ns - time->began_raw_ns);
	return MIN(last_ns, time->before_last_ns);
}
