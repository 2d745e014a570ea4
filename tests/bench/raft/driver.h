/* Generates load from many clients, each with its own connection and one
 * request at a time. It speaks one of two protocols: that of our stand-in for
 * storaged (player.h), or etcd's HTTP/JSON gateway.
 *
 * One thread drives all clients, so that generating the load costs little, and
 * costs the same for both protocols.
 */
#ifndef RAFTFS_TESTS_BENCH_RAFT_DRIVER_H
#define RAFTFS_TESTS_BENCH_RAFT_DRIVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define DRIVER_BUFFER_BYTES 8192
#define DRIVER_CLIENTS_MAX  1024

enum driver_op { DRIVER_PUT, DRIVER_GET };

struct driver_protocol {
	/* Writes one request to `to`, and returns its length. */
	size_t (*request)(char *to, enum driver_op op, uint64_t key,
			  const uint8_t *value);
	/* Returns the length of the answer at `from`, or 0 if it is not
	 * complete yet. *ok says whether the operation succeeded. */
	size_t (*response)(const char *from, size_t bytes, bool *ok);
};

extern const struct driver_protocol driver_player;
extern const struct driver_protocol driver_etcd;

struct driver_result {
	uint64_t done;
	uint64_t failed;
	double seconds;
	int64_t p50_ns;
	int64_t p99_ns;
};

/* Runs `clients` clients against 127.0.0.1:port for about `seconds`. */
void driver_run(const struct driver_protocol *protocol, uint16_t port,
		unsigned int clients, enum driver_op op, double seconds,
		struct driver_result *result);

/* Runs one operation on a new connection. Returns its duration in nanoseconds,
 * or -1 if it was refused or timed out. `value` is the value for a put; NULL
 * gives a default. */
int64_t driver_once(const struct driver_protocol *protocol, uint16_t port,
		    enum driver_op op, uint64_t key, const uint8_t *value,
		    int timeout_ms);

/* Tries to write at all ports at once, again and again, until a write is
 * acknowledged. Returns the time that this took, in nanoseconds, or -1 after
 * timeout_ms. */
int64_t driver_first_write(const struct driver_protocol *protocol,
			   const uint16_t *ports, unsigned int port_count,
			   int timeout_ms);

/* A volley is a set of reads that are all sent at one instant. driver_aim()
 * opens their connections beforehand. */
struct driver_volley;
struct driver_volley *driver_aim(uint16_t port, unsigned int count);
/* driver_fire() sends the reads, for keys drawn from `seed`, and frees the
 * volley. It returns how many were answered within soon_ns, and how many within
 * late_ns. */
struct driver_hits {
	unsigned int soon;
	unsigned int late;
};
struct driver_hits driver_fire(struct driver_volley *volley, uint64_t seed,
			       int64_t soon_ns, int64_t late_ns);
/* Frees a volley that was not fired. */
void driver_unload(struct driver_volley *volley);

/* Asks the stand-in for storaged (player.h) at `port` for its applied log index
 * and the checksum of its key-value map. Returns false if there is no answer.
 */
bool driver_digest(uint16_t port, uint64_t *applied, uint64_t *sum);

#endif
