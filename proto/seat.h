/* Which process speaks for a peer, if several have its key (CONSENSUS.md R-15).
 *
 * A copy of a virtual machine has the id and the key of its node. But each
 * process draws an incarnation, and says it in its hellos and their answers.
 * The process that answers at the peer's address is the holder of the seat. It
 * stays the holder while one of its two connections is open. Other processes
 * with that key are rivals.
 *
 * A rival may be the node itself after a reboot. So each refusal sends a check
 * to the holder, and a rebooted host resets that connection. A rival is a clone
 * once it comes again after the holder's answer: then both run at one time. It
 * stays a clone while the holder is away, until the seat has a new holder.
 *
 * Pure: no I/O, no clock. A new seat is all zeros.
 */
#ifndef RAFTFS_PROTO_SEAT_H
#define RAFTFS_PROTO_SEAT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/units.h"

/* Further rivals are refused, but not recorded. */
#define SEAT_RIVALS_MAX	   8u
#define SEAT_ADDRESS_BYTES 46u
/* How long a rival is remembered. A rival dials every second. */
#define SEAT_MEMORY_NS (5 * NS_PER_SEC)

/* The process at the other end of a connection. */
struct seat_claim {
	uint64_t incarnation; /* 0 if the peer's release sends none */
	char address[SEAT_ADDRESS_BYTES];
};

struct seat_rival {
	struct seat_claim claim;
	int64_t until_raw_ns; /* when the rival is forgotten */
	uint64_t check;	      /* the number of the first check that it caused */
	bool is_clone;
};

struct seat {
	bool has_holder;
	struct seat_claim holder; /* the last holder; it may be gone */
	uint64_t checks_sent, checks_answered;
	struct seat_rival rivals[SEAT_RIVALS_MAX];
};

/* The open connections to and from the peer. */
struct seat_links {
	/* The dialled connection to the holder is open. */
	bool out;
	const struct seat_claim *in; /* of the accepted connection, or NULL */
	const char *dialled_address;
};

enum seat_verdict {
	SEAT_GRANTED,
	SEAT_TAKEN, /* refuse the process, and send a check to the holder */
	SEAT_CLONE, /* like TAKEN, and the process is proved to be a copy */
};

/* A process has dialled this node. */
enum seat_verdict seat_judge_hello(struct seat *seat,
				   const struct seat_links *links,
				   const struct seat_claim *claim,
				   int64_t now_raw_ns);

/* A process has answered this node's hello. After GRANTED it is the holder, and
 * the caller closes an accepted connection of another incarnation. */
enum seat_verdict seat_judge_answer(struct seat *seat,
				    const struct seat_links *links,
				    const struct seat_claim *claim,
				    int64_t now_raw_ns);

void seat_check_answered(struct seat *seat);

/* Returns true if a rival was refused recently. */
bool seat_is_contested(const struct seat *seat, int64_t now_raw_ns);

/* Returns the number of clones. Their addresses point into the seat. */
size_t seat_clones(const struct seat *seat, int64_t now_raw_ns,
		   const char *addresses[SEAT_RIVALS_MAX]);

#endif
