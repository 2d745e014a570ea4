/* A load generator. Each client is a thread that runs one operation after
 * another for a given time. The result has the number of operations and their
 * latencies. */
#ifndef RAFTFS_CLIENT_BENCH_LOAD_H
#define RAFTFS_CLIENT_BENCH_LOAD_H

#include <stdbool.h>
#include <stdint.h>

#define LOAD_CLIENTS_MAX     1024u
#define LOAD_VALUE_MAX_BYTES (1024u * 1024u)

enum load_op {
	LOAD_PUT,   /* replace a small file in one step */
	LOAD_LREAD, /* read that file, linearizably */
	/* Read the small file that LOAD_PUT writes. The data may be up to
	 * stale_ns old. */
	LOAD_SREAD,
};

struct load {
	/* the nodes to use, in the syntax of raftfs_open() */
	const char *endpoints;
	enum load_op op;
	uint32_t clients; /* 1 .. LOAD_CLIENTS_MAX */
	/* 1 .. clients; the clients share the connections evenly */
	uint32_t connections;
	uint32_t value_bytes; /* 1 .. LOAD_VALUE_MAX_BYTES */
	int64_t duration_ns;
	int64_t stale_ns;
	int64_t timeout_ns; /* time limit of one operation */
};

struct load_result {
	uint64_t done;
	/* Failed operations. They count neither in `done` nor in the
	 * percentiles. */
	uint64_t errors;
	double seconds;
	int64_t p50_ns; /* median latency; 0 if no operation succeeded */
	int64_t p99_ns;
	double client_cpu_s; /* user and system CPU time of this process */
};

/* Makes a directory with a file for each client, runs the load, and removes the
 * files and the directory. Blocks. Returns false, with the reason on standard
 * error, if it could not begin or if a read returned other bytes than were
 * written. */
bool load_run(const struct load *load, struct load_result *result);

#endif
