/* The lower limits for one client's latency on this host: an echo over TCP, and
 * a durable write. */
#ifndef RAFTFS_TESTS_BENCH_RAFT_FLOORS_H
#define RAFTFS_TESTS_BENCH_RAFT_FLOORS_H

#include <stdint.h>

/* Median times; 0 if not measured yet. */
struct floors {
	int64_t echo_ns;
	int64_t sync_ns;
};

/* Measures the time of a TCP echo and of a durable write, for about `seconds`
 * each, which must be at most 1. It uses the disk of `dir`, and `port`, which
 * must be free. */
void floors_measure(const char *dir, uint16_t port, double seconds,
		    struct floors *floors);

/* Lowers each time in *floors to that in *other, if that is less. A disk's
 * speed varies, so a benchmark measures several times and keeps the best. */
void floors_lower(struct floors *floors, const struct floors *other);

/* Prints floor.echo_us and floor.sync_us. */
void floors_tell(const struct floors *floors);

#endif
