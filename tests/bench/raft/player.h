/* The player: a process that stands in for storaged. Its state machine is a map
 * from numbers to values.
 *
 * It has the link to raftd (local.proto), the consensus page and the clock
 * page. Its TCP clients send LocalPropose frames, whose data is an operation, a
 * key of 8 bytes, and a value. Like storaged, it answers a put once it has
 * applied the entry, and a get after the lease check of shm/conspage.h or after
 * a LocalRead.
 */
#ifndef RAFTFS_TESTS_BENCH_RAFT_PLAYER_H
#define RAFTFS_TESTS_BENCH_RAFT_PLAYER_H

#include <stdint.h>

#define PLAYER_PUT 'P'
#define PLAYER_GET 'G'
/* Asks for a checksum of the key-value map. The answer has the checksum in its
 * field `term`, and the applied log index in `index`. */
#define PLAYER_DIGEST 'D'

#define PLAYER_KEYS	   16384
#define PLAYER_VALUE_BYTES 256

/* Runs the stand-in for storaged, with clients on `port`, and exits when
 * channel_fd is closed. Over channel_fd it receives its socket to raftd and the
 * shared pages (HANDOUT_LINK, _CONS_READER and _CLOCK_READER). Checkpoints go
 * into `dir`. */
void player_run(const char *name, const char *dir, uint16_t port,
		int channel_fd) __attribute__((noreturn));

#endif
