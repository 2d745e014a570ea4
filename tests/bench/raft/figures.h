/* Prints the results of a benchmark, one line each: "figure NAME VALUE". */
#ifndef RAFTFS_TESTS_BENCH_RAFT_FIGURES_H
#define RAFTFS_TESTS_BENCH_RAFT_FIGURES_H

#include <stdint.h>
#include <sys/types.h>

/* Prints "figure PREFIXraft.NAME value". The prefix is "" for raftfs's own
 * figures. */
void figure(const char *prefix, double value, const char *name, ...)
	__attribute__((format(printf, 3, 4)));

/* Prints the median and the maximum of the gaps, as NAME.median_ms and
 * NAME.max_ms. It sorts gaps_ns. */
void figure_gaps(const char *name, int64_t *gaps_ns, unsigned int count);

/* CPU time of all threads of these processes so far. */
uint64_t figure_cpu_ns(const pid_t *pids, unsigned int count);

/* Converts CPU time that was used during `seconds` to percent of one core. */
double figure_percent(uint64_t cpu_ns, unsigned int seconds);

#endif
