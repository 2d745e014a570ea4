/* RFC 5905 on the wire: the 48-byte header, as a server and as a client use it.
 *
 * Instants are Unix nanoseconds here. On the wire they are 32.32 fixed-point
 * seconds since 1900, which wrap every 136 years. A stamp means the instant
 * nearest to NTP_RELEASE_S. Extension fields and MACs in received packets are
 * ignored. The leap indicator is passed on as enum timesync_leap.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_NTP_H
#define RAFTFS_TIMESYNCD_CORE_NTP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "common/version.h"
#include "timesyncd/core/timesync.h"

#define NTP_BYTES      48u
#define NTP_STRATUM_MAX 15
#define NTP_REFID_LOCAL 0x7f7f0101u /* 127.127.1.1 */
/* The date of this release. It decides in which NTP era of 136 years a stamp
 * lies, because the host's clock may show anything. Stamps are read correctly
 * until 68 years after this date. */
#define NTP_RELEASE_S RAFTFS_RELEASE_S

enum ntp_leap { NTP_LEAP_NONE = 0, NTP_LEAP_UNKNOWN = 3 };
enum ntp_mode { NTP_MODE_CLIENT = 3, NTP_MODE_SERVER = 4 };

struct ntp_packet {
	uint8_t leap, version, mode;
	/* 0 for a kiss of death, or for a server that is not synchronised. */
	uint8_t stratum;
	int8_t poll, precision; /* log2 seconds */
	int64_t root_delay_ns, root_dispersion_ns;
	/* The first byte on the wire is the most significant. */
	uint32_t refid;
	uint64_t reference, origin, receive, transmit; /* as on the wire */
};

/* Returns RFS_ERR_INVALID if the data is shorter than a header. Ignores the
 * bytes after the header. */
RFS_MUST_USE enum rfs_err ntp_decode(const uint8_t *data, size_t bytes,
				     struct ntp_packet *packet);
/* Root delay and dispersion are rounded up, and saturate. */
void ntp_encode(const struct ntp_packet *packet, uint8_t data[NTP_BYTES]);

uint64_t ntp_stamp(int64_t unix_ns);
int64_t ntp_unix_ns(uint64_t stamp);

/* Returns the bound on the server's error. Normally that is root delay / 2 +
 * root dispersion. A raftfs server states less than its proven bound in those
 * fields, and encodes the remainder in the fraction of the reference timestamp.
 * This function adds that remainder. Another server's timestamp looks like such
 * a code once in 2^24 times, which only widens the bound. */
int64_t ntp_proven_ns(const struct ntp_packet *answer);

/* -- as a server ----------------------------------------------------------- */

/* What a server says about itself in every answer. */
struct ntp_identity {
	uint8_t stratum; /* The stratum to state while the clock is usable. */
	uint32_t refid;
	int8_t precision;
	/* An extra error, which is added to the root dispersion of each answer.
	 */
	int64_t dispersion_ns;
};

/* Returns true for a packet that we answer: a client's request (mode 3) of
 * version 1 to 4. */
bool ntp_is_question(const struct ntp_packet *packet);

/* Builds the answer to a question that arrived at receive_raw_ns. The answer is
 * about to leave at transmit_raw_ns. It carries the time of `clock`, and that
 * time's error as root delay and dispersion. The error is clock->stated_ns,
 * growing by 15 ppm, or the error bound if stated_ns is 0. If the clock has no
 * bound, the answer has leap indicator 3 and the time wall_ns.
 *
 * If `clock` is the cluster's own time and not UTC, a special reference id says
 * so. A clock with epoch 0 is an unproven guess at UTC, and gets the reference
 * id of a local clock.
 *
 * A leap second is announced, and never smeared. Returns false if nothing may
 * be sent, because UTC is ambiguous within seconds of a leap (core/leap.h).
 */
bool ntp_answer(const struct ntp_packet *question,
		const struct timesync_clock *clock,
		const struct ntp_identity *identity, int64_t receive_raw_ns,
		int64_t transmit_raw_ns, int64_t wall_ns,
		struct ntp_packet *answer);

/* -- as a client ----------------------------------------------------------- */

/* Builds a question that reveals nothing about us. It contains only the random
 * `nonce`. */
void ntp_question(uint64_t nonce, struct ntp_packet *question);

enum ntp_verdict {
	NTP_TAKEN,
	/* The next three verdicts do not prove that the server sent the packet,
	 * so its real answer may still come. */
	NTP_FOREIGN,   /* not an answer to our question */
	NTP_MALFORMED, /* too short, or of another mode or version */
	NTP_LATE,      /* the answer to a question that has timed out */
	/* The server itself sent the following ones. */
	NTP_UNSYNCHRONISED,
	/* The server has no UTC and serves its local clock, as raftfs does with
	 * the option serve_local. */
	NTP_STAND_IN,
	NTP_BAD_STRATUM,
	NTP_BAD_STAMPS,
	/* The server's date is implausible. The caller checks this
	 * (common/evidence.h). */
	NTP_TOO_EARLY,
	NTP_TOO_FAR, /* the root distance is too large */
	NTP_TOO_COARSE,
	NTP_LOOP,
	NTP_TOO_OFTEN, /* kiss of death RATE */
	NTP_UNWELCOME, /* kiss of death DENY or RSTR */
	NTP_KISSED,    /* any other kiss of death */
};

/* Returns static text that says why such an answer is not used; "" for
 * NTP_TAKEN. */
const char *ntp_verdict_text(enum ntp_verdict verdict);

/* Checks the answer to the question with `nonce`, and turns it into an exchange
 * for the clock core. The caller must set peer, t1_ns and t4_ns of *exchange
 * first.
 *
 * The core expects a peer with a raw clock and an offset. So the exchange
 * presents the server's time minus base_ns as the raw clock, base_ns as the
 * offset, and ntp_proven_ns() as the bound. The server's precision counts as a
 * delay in each direction, which may make t1_ns earlier.
 */
enum ntp_verdict ntp_take(const struct ntp_packet *answer, uint64_t nonce,
			  int64_t base_ns,
			  struct timesync_exchange *exchange);

/* A server asks us to slow down by a kiss of death RATE. This function returns
 * the new least time between requests; gap_ns is the old one. The result is
 * twice gap_ns, or the poll interval in `kiss` if that is longer. It is at most
 * 1024 s. */
int64_t ntp_slower_gap_ns(const struct ntp_packet *kiss, int64_t gap_ns);

/* Returns true if the server takes its time from the host with own_refid.
 * Returns false if own_refid is 0. */
bool ntp_is_loop(const struct ntp_packet *answer, uint32_t own_refid);

#endif
