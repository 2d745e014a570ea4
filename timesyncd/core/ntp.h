/* RFC 5905 on the wire: the 48-byte header, as a server and as a client use it.
 *
 * Instants are Unix nanoseconds here and 32.32 seconds since 1900 on the wire,
 * which wrap every 136 years: the one nearest to NTP_RELEASE_S is meant.
 * Extension fields and MACs of others are ignored. The leap indicator is
 * passed on as enum timesync_leap.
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
/* The date of this release decides the era, because the host's clock may show
 * anything. Stamps are right until 68 years after it. */
#define NTP_RELEASE_S RAFTFS_RELEASE_S

enum ntp_leap { NTP_LEAP_NONE = 0, NTP_LEAP_UNKNOWN = 3 };
enum ntp_mode { NTP_MODE_CLIENT = 3, NTP_MODE_SERVER = 4 };

struct ntp_packet {
	uint8_t leap, version, mode;
	uint8_t stratum; /* 0: kiss of death, or not synchronised */
	int8_t poll, precision; /* log2 seconds */
	int64_t root_delay_ns, root_dispersion_ns;
	uint32_t refid; /* first byte on the wire is the highest */
	uint64_t reference, origin, receive, transmit; /* as on the wire */
};

/* INVALID: shorter than a header. Any longer packet is cut. */
RFS_MUST_USE enum rfs_err ntp_decode(const uint8_t *data, size_t bytes,
				     struct ntp_packet *packet);
/* Root delay and dispersion are rounded up, and saturate. */
void ntp_encode(const struct ntp_packet *packet, uint8_t data[NTP_BYTES]);

uint64_t ntp_stamp(int64_t unix_ns);
int64_t ntp_unix_ns(uint64_t stamp);

/* The server's error: root delay / 2 + root dispersion. A raftfs server states
 * less than its proven bound there, and this adds the rest. The rest travels in
 * the fraction of the reference stamp, which other clients do not need. Another
 * server's stamp looks so once in 2^24 times, and then only widens a bound. */
int64_t ntp_proven_ns(const struct ntp_packet *answer);

/* -- as a server ----------------------------------------------------------- */

/* What a server says of itself, whoever asks. */
struct ntp_identity {
	uint8_t stratum; /* while the clock is usable */
	uint32_t refid;
	int8_t precision;
	int64_t dispersion_ns; /* beyond the bound of the clock */
};

/* Only clients (mode 3) of versions 1 to 4 are answered. */
bool ntp_is_question(const struct ntp_packet *packet);

/* The answer to a question that arrived at receive_raw_ns, about to leave at
 * transmit_raw_ns: cluster time, and its error as root delay and dispersion.
 * That error is stated_ns, growing by 15 ppm, or else the bound. Where there is
 * no bound: leap 3, and wall_ns for a time. The reference id marks an epoch that
 * is not UTC; epoch 0 is a stand-in for UTC (aim_served()).
 *
 * A leap second is announced, and never smeared. False: send nothing, because
 * UTC is ambiguous within seconds of a leap (core/leap.h). */
bool ntp_answer(const struct ntp_packet *question,
		const struct timesync_clock *clock,
		const struct ntp_identity *identity, int64_t receive_raw_ns,
		int64_t transmit_raw_ns, int64_t wall_ns,
		struct ntp_packet *answer);

/* -- as a client ----------------------------------------------------------- */

/* A question that tells nothing about us but a random number. */
void ntp_question(uint64_t nonce, struct ntp_packet *question);

enum ntp_verdict {
	NTP_TAKEN,
	/* Anybody may have sent these; the true answer may still come. */
	NTP_FOREIGN,   /* not an answer to our question */
	NTP_MALFORMED, /* too short, or of another mode or version */
	NTP_LATE,      /* the answer to a question that has timed out */
	/* The server sent these. */
	NTP_UNSYNCHRONISED,
	NTP_STAND_IN, /* a raftfs host with serve_local */
	NTP_BAD_STRATUM,
	NTP_BAD_STAMPS,
	NTP_TOO_EARLY, /* its date; the caller finds this (common/evidence.h) */
	NTP_TOO_FAR, /* its root distance */
	NTP_TOO_COARSE,
	NTP_LOOP,
	NTP_TOO_OFTEN, /* kiss of death RATE */
	NTP_UNWELCOME, /* kiss of death DENY or RSTR */
	NTP_KISSED,    /* any other kiss of death */
};

/* Why such an answer is not used: static text, "" for NTP_TAKEN. */
const char *ntp_verdict_text(enum ntp_verdict verdict);

/* An answer to the question with `nonce`, as an exchange with a peer whose raw
 * clock is UTC minus base_ns and whose published clock is exactly that plus
 * base_ns, within ntp_proven_ns(). The caller sets peer, t1_ns and t4_ns of
 * *exchange beforehand. The server's precision counts as delay, in each
 * direction; t1_ns may become earlier for that. */
enum ntp_verdict ntp_take(const struct ntp_packet *answer, uint64_t nonce,
			  int64_t base_ns,
			  struct timesync_exchange *exchange);

/* The least time between requests after a kiss of death RATE: twice gap_ns, or
 * the poll interval in the kiss if that is longer; 1024 s at most. */
int64_t ntp_slower_gap_ns(const struct ntp_packet *kiss, int64_t gap_ns);

/* Does the server follow the host with this reference id? False for id 0. */
bool ntp_is_loop(const struct ntp_packet *answer, uint32_t own_refid);

#endif
