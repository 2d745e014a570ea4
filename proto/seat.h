/* Decides which process speaks for a peer, if several processes have the peer's
 * key (CONSENSUS.md R-15). The right to speak for the peer is called its seat.
 *
 * A copy of a virtual machine has the id and the key of its node. But each
 * process draws a random number, its incarnation, and sends it in its hellos
 * and their answers. The process that answers at the peer's address is the
 * holder of the seat. It stays the holder while one of its two connections is
 * open. Other processes with that key are rivals, and are refused.
 *
 * A rival may be the node itself after a reboot. So each refusal sends the
 * holder a check, a message that the holder must answer. A rebooted host resets
 * that connection instead. A rival is a clone if it dials again after the
 * holder's answer, because both processes then run at the same time. A clone
 * stays one while the holder is away, until the seat has a new holder.
 *
 * Pure: no I/O, no clock. A new seat is all zeros.
 */
#ifndef RAFTFS_PROTO_SEAT_H
#define RAFTFS_PROTO_SEAT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/units.h"

/* The most refused processes (rivals) that are recorded for one peer. Further
 * rivals are refused too, but not recorded. */
#define SEAT_RIVALS_MAX	   8u
#define SEAT_ADDRESS_BYTES 46u
/* How long a refused process is remembered. Such a process dials again every
 * second. */
#define SEAT_MEMORY_NS (5 * NS_PER_SEC)

/* The process at the other end of a connection. */
struct seat_claim {
	/* The process's random number; 0 if its release sends none. */
	uint64_t incarnation;
	char address[SEAT_ADDRESS_BYTES];
};

struct seat_rival {
	struct seat_claim claim;
	int64_t until_raw_ns; /* when the rival is forgotten */
	/* Whenever this node refuses a rival, it sends a numbered check to the
	 * process that it has accepted as the peer. An answer shows that the
	 * accepted process still runs. This field is the number of the check
	 * that was sent when this rival was first refused. */
	uint64_t check;
	bool is_clone;
};

struct seat {
	bool has_holder;
	/* The process that was last accepted as the peer. It may be gone. */
	struct seat_claim holder;
	uint64_t checks_sent, checks_answered;
	struct seat_rival rivals[SEAT_RIVALS_MAX];
};

/* The open connections to and from the peer. */
struct seat_links {
	/* True while the connection that this node dialled is open. */
	bool out;
	/* The process on the connection that this node accepted; NULL if there
	 * is no such connection. */
	const struct seat_claim *in;
	const char *dialled_address;
};

enum seat_verdict {
	SEAT_GRANTED,
	/* Another process speaks for the peer. Refuse the new process, and
	 * check that the other one still answers. */
	SEAT_TAKEN,
	/* Act as for SEAT_TAKEN. The new process is proved to be a copy of the
	 * peer. */
	SEAT_CLONE,
};

/* Decides whether a process that has dialled this node may speak for the peer.
 */
enum seat_verdict seat_judge_hello(struct seat *seat,
				   const struct seat_links *links,
				   const struct seat_claim *claim,
				   int64_t now_raw_ns);

/* Decides whether a process that has answered this node's hello may speak for
 * the peer. After SEAT_GRANTED, that process is seat->holder. The caller then
 * closes any accepted connection from another process of the peer. */
enum seat_verdict seat_judge_answer(struct seat *seat,
				    const struct seat_links *links,
				    const struct seat_claim *claim,
				    int64_t now_raw_ns);

void seat_check_answered(struct seat *seat);

/* Returns true if a process with the peer's key was refused within the last
 * SEAT_MEMORY_NS. */
bool seat_is_contested(const struct seat *seat, int64_t now_raw_ns);

/* Returns the number of refused processes that are proved to be copies of the
 * peer. Fills `addresses` with pointers into *seat. */
size_t seat_clones(const struct seat *seat, int64_t now_raw_ns,
		   const char *addresses[SEAT_RIVALS_MAX]);

#endif
