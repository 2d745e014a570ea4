/* Our keys for one NTS server, and when to fetch new ones (RFC 8915, sections
 * 4.2 and 5.7).
 *
 * New keys are wanted when no cookie is left, when a NAK was not followed by an
 * authentic answer, and after four weeks. A NAK is not authenticated, so the
 * old keys stay in use until new ones have arrived.
 *
 * Attempts are 10 s apart, and 1.5 times longer each, up to five minutes. Only
 * an authentic answer to new keys resets that pause.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_KEYRING_H
#define RAFTFS_TIMESYNCD_CORE_KEYRING_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"
#include "timesyncd/core/nts.h"

#define KEYRING_PAUSE_LEAST_NS (10 * NS_PER_SEC)
#define KEYRING_PAUSE_MOST_NS  (300 * NS_PER_SEC)
#define KEYRING_LIFE_NS	       (28 * 86400 * NS_PER_SEC)

struct keyring_keys {
	struct nts_session session;
	/* The certificate's dates were not checked. The server's time must lie
	 * between them. */
	bool undated;
	int64_t not_before_s, not_after_s;
};

/* All zeros: no keys, and a fetch is due. */
struct keyring {
	struct keyring_keys keys;
	int64_t fetched_ns; /* raw, as all instants here */
	bool fetching;
	uint32_t attempts; /* since keys last worked */
	int64_t attempted_ns, pause_ns;
	bool fresh;	   /* the keys have not been seen to work yet */
	bool nak;	   /* since the last authentic answer */
	bool refused;	   /* and an exchange has ended since */
	const char *fault; /* static text about the last answer; NULL: none */
};

/* The keys cannot bring an answer any more. */
bool keyring_is_spent(const struct keyring *ring);

/* When the next fetch is due; INT64_MAX while one is under way. */
int64_t keyring_due_ns(const struct keyring *ring);

/* True: begin a fetch now, and report its end. keys NULL: it has failed. */
bool keyring_begin_fetch(struct keyring *ring, int64_t raw_ns);
void keyring_fetched(struct keyring *ring, const struct keyring_keys *keys,
		     int64_t raw_ns);

/* True: the packet is the server's answer, and its header may be used. Else
 * `fault` may have changed. */
bool keyring_accepts(struct keyring *ring, const struct nts_cipher *cipher,
		     struct bytes packet);

/* An exchange has ended without a usable answer. */
void keyring_missed(struct keyring *ring);

/* Drop the keys, but keep the pause. */
void keyring_forget(struct keyring *ring);

#endif
