/* Our keys for one NTS server, and when to fetch new ones (RFC 8915, sections
 * 4.2 and 5.7).
 *
 * New keys are wanted when no cookie is left, when a NAK was not followed by an
 * authentic answer, and after four weeks. A NAK is not authenticated, so the
 * old keys stay in use until new ones have arrived.
 *
 * The pause between attempts begins at 10 s, and grows by half each time, up to
 * five minutes. Only an authentic answer that uses the new keys resets the
 * pause.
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
	/* True if the certificate's validity period was not checked when the
	 * keys were fetched. The time in the server's answers must then lie
	 * between not_before_s and not_after_s. */
	bool undated;
	int64_t not_before_s, not_after_s;
};

/* If all is zero, there are no keys, and a fetch is due. */
struct keyring {
	struct keyring_keys keys;
	/* When the keys were fetched. All instants here are raw times. */
	int64_t fetched_ns;
	bool fetching;
	/* The number of attempts to fetch keys. It is reset when newly fetched
	 * keys get their first authentic answer. */
	uint32_t attempts;
	int64_t attempted_ns, pause_ns;
	bool fresh; /* the keys have not been seen to work yet */
	/* True if the server has rejected our cookie (an NTS NAK) since the
	 * last authentic answer. */
	bool nak;
	/* True if the keys count as refused: the server has rejected our cookie
	 * (`nak`), and an exchange has then ended without an authentic answer.
	 */
	bool refused;
	/* Static text about the fault of the last answer; NULL if it had
	 * none. */
	const char *fault;
};

/* Returns true if the keys are useless: the server has refused them, or no
 * cookie is left. */
bool keyring_is_spent(const struct keyring *ring);

/* Returns the raw time at which new keys must be fetched; INT64_MAX while a
 * fetch is under way. */
int64_t keyring_due_ns(const struct keyring *ring);

/* If this returns true, begin a fetch now, and report its end with
 * keyring_fetched(). Pass NULL as `keys` if the fetch has failed. */
bool keyring_begin_fetch(struct keyring *ring, int64_t raw_ns);
void keyring_fetched(struct keyring *ring, const struct keyring_keys *keys,
		     int64_t raw_ns);

/* Returns true if the packet is the server's authentic answer, so that its
 * header may be used. Otherwise ring->fault may say why not. */
bool keyring_accepts(struct keyring *ring, const struct nts_cipher *cipher,
		     struct bytes packet);

/* Call when an exchange has ended without a usable answer. */
void keyring_missed(struct keyring *ring);

/* Drops the keys, but keeps the pause before the next attempt to fetch new
 * ones. */
void keyring_forget(struct keyring *ring);

#endif
