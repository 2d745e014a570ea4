/* Network Time Security for NTP packets, as a client (RFC 8915, section 5).
 *
 *	request	header | unique id | cookie | placeholders | authenticator
 *	answer	header | unique id | authenticator, with new cookies inside
 *
 * Each cookie is sent once. A request carries a placeholder for each cookie
 * that was lost, so that one answer fills the list of cookies again.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_NTS_H
#define RAFTFS_TIMESYNCD_CORE_NTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"

#define NTS_KEY_BYTES	 32 /* AEAD_AES_SIV_CMAC_256 */
#define NTS_TAG_BYTES	 16
#define NTS_NONCE_BYTES	 16
#define NTS_UNIQUE_BYTES 32
#define NTS_COOKIES_MAX	 8
#define NTS_COOKIE_BYTES 512 /* the largest cookie */
/* The largest NTS packet. No IPv6 path fragments a datagram of this size. */
#define NTS_PACKET_BYTES 1232

/* AES-SIV (RFC 5297). A sealed text is NTS_TAG_BYTES longer than the plain one.
 * The nonce is never empty. */
struct nts_cipher {
	void (*seal)(const uint8_t key[NTS_KEY_BYTES], struct bytes nonce,
		     struct bytes associated, struct bytes plain,
		     uint8_t *sealed);
	bool (*open)(const uint8_t key[NTS_KEY_BYTES], struct bytes nonce,
		     struct bytes associated, struct bytes sealed,
		     uint8_t *plain);
};

struct nts_cookies {
	uint32_t count;
	struct nts_cookie {
		uint16_t bytes;
		uint8_t data[NTS_COOKIE_BYTES];
	} list[NTS_COOKIES_MAX]; /* the oldest first */
};

/* The result of one key establishment. All zero if there is none. */
struct nts_session {
	uint8_t send_key[NTS_KEY_BYTES];
	uint8_t receive_key[NTS_KEY_BYTES];
	struct nts_cookies cookies;
	bool awaits; /* An answer with the id `unique` is awaited. */
	uint8_t unique[NTS_UNIQUE_BYTES];
};

/* Fresh for each request, from a cryptographic generator. */
struct nts_random {
	uint8_t unique[NTS_UNIQUE_BYTES];
	uint8_t nonce[NTS_NONCE_BYTES];
};

/* Keeps a cookie if there is room. Returns false if the cookie is empty or too
 * long. */
bool nts_add_cookie(struct nts_cookies *cookies, struct bytes cookie);

/* Appends the fields of a request to the NTP header in `packet`, and returns
 * the whole length. Returns 0 if no cookie is left; nothing may be sent
 * then. */
size_t nts_request(struct nts_session *session, const struct nts_cipher *cipher,
		   const struct nts_random *random,
		   uint8_t packet[NTS_PACKET_BYTES]);

enum nts_verdict {
	/* The answer is genuine, and its new cookies were stored. At most one
	 * answer to each request gets this verdict. */
	NTS_AUTHENTIC,
	/* No request is under way, or the packet answers another request. */
	NTS_FOREIGN,
	NTS_PLAIN, /* the packet has no NTS fields */
	/* The server cannot use the cookie. A NAK is not authenticated. */
	NTS_NAK,
	NTS_FORGED, /* malformed, or the authenticator is missing or wrong */
};

/* Checks an answer. Only with the verdict NTS_AUTHENTIC does the session
 * change, and only then may the packet's header be used. */
enum nts_verdict nts_answer(struct nts_session *session,
			    const struct nts_cipher *cipher,
			    struct bytes packet);

#endif
