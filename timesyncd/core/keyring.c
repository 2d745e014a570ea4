/* Decides when new keys must be fetched from an NTS server, and how long to
 * pause between attempts. */
#include "timesyncd/core/keyring.h"

#include "timesyncd/core/ntp.h"

bool keyring_is_spent(const struct keyring *ring)
{
	const struct nts_session *session = &ring->keys.session;

	return ring->refused ||
	       (session->cookies.count == 0 && !session->awaits);
}

int64_t keyring_due_ns(const struct keyring *ring)
{
	int64_t allowed_ns = ring->attempted_ns + ring->pause_ns;
	int64_t expired_ns = ring->fetched_ns + KEYRING_LIFE_NS;

	if (ring->fetching)
		return INT64_MAX;
	if (keyring_is_spent(ring) || allowed_ns > expired_ns)
		return allowed_ns;
	return expired_ns;
}

bool keyring_begin_fetch(struct keyring *ring, int64_t raw_ns)
{
	if (raw_ns < keyring_due_ns(ring))
		return false;
	ring->fetching = true;
	ring->attempted_ns = raw_ns;
	ring->pause_ns += ring->pause_ns / 2;
	if (ring->attempts++ == 0 || ring->pause_ns < KEYRING_PAUSE_LEAST_NS)
		ring->pause_ns = KEYRING_PAUSE_LEAST_NS;
	if (ring->pause_ns > KEYRING_PAUSE_MOST_NS)
		ring->pause_ns = KEYRING_PAUSE_MOST_NS;
	return true;
}

void keyring_forget(struct keyring *ring)
{
	memset(&ring->keys, 0, sizeof(ring->keys));
	ring->fresh = ring->nak = ring->refused = false;
	ring->fault = NULL;
}

void keyring_fetched(struct keyring *ring, const struct keyring_keys *keys,
		     int64_t raw_ns)
{
	ring->fetching = false;
	if (keys == NULL)
		return;
	keyring_forget(ring);
	ring->keys = *keys;
	ring->fetched_ns = raw_ns;
	ring->fresh = true;
}

/* If the certificate's validity period could not be checked when the keys were
 * fetched (`undated`), checks the time in the packet against it. Returns false
 * if that time is outside the period. A kiss-of-death packet (stratum 0) has no
 * time, so it passes. */
static bool fits_dates(const struct keyring_keys *keys, struct bytes packet)
{
	struct ntp_packet header;
	int64_t unix_s;

	if (!keys->undated ||
	    ntp_decode(packet.data, packet.bytes, &header) != RFS_ERR_OK ||
	    header.stratum == 0)
		return true;
	unix_s = ntp_unix_ns(header.transmit) / NS_PER_SEC;
	return unix_s >= keys->not_before_s && unix_s <= keys->not_after_s;
}

static bool take_authentic(struct keyring *ring, struct bytes packet)
{
	if (!fits_dates(&ring->keys, packet)) {
		keyring_forget(ring);
		ring->fault = "its certificate is not valid at its own time";
		return false;
	}
	if (ring->fresh) {
		ring->attempts = 0;
		ring->pause_ns = KEYRING_PAUSE_LEAST_NS;
	}
	ring->fresh = ring->nak = ring->refused = false;
	ring->fault = NULL;
	return true;
}

bool keyring_accepts(struct keyring *ring, const struct nts_cipher *cipher,
		     struct bytes packet)
{
	switch (nts_answer(&ring->keys.session, cipher, packet)) {
	case NTS_AUTHENTIC:
		return take_authentic(ring, packet);
	case NTS_NAK:
		ring->nak = true;
		ring->fault =
			"rejects its cookies (NTS NAK); fetching new keys";
		break;
	case NTS_PLAIN:
		ring->fault = "answers without NTS; plain NTP is not accepted";
		break;
	case NTS_FORGED:
		ring->fault = "an answer fails authentication";
		break;
	case NTS_FOREIGN:
		break;
	}
	return false;
}

void keyring_missed(struct keyring *ring)
{
	ring->refused = ring->nak;
	if (ring->keys.session.cookies.count == 0)
		ring->keys.session.awaits = false;
}
