/* The records of NTS key establishment, as a client (RFC 8915, section 4).
 *
 * The client offers NTPv4 with AEAD_AES_SIV_CMAC_256, the one algorithm that
 * every server must have. The server answers with cookies, and may name another
 * host and port for NTP. The keys come from the TLS session.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_NTSKE_H
#define RAFTFS_TIMESYNCD_CORE_NTSKE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "timesyncd/core/nts.h"

#define NTSKE_ALPN	     "\007ntske/1" /* begins with its length */
#define NTSKE_EXPORTER	     "EXPORTER-network-time-security"
#define NTSKE_REQUEST_BYTES  16
#define NTSKE_CONTEXT_BYTES  5
#define NTSKE_RESPONSE_BYTES 65536 /* the largest response */
#define NTSKE_HOST_BYTES     256

struct ntske_response {
	struct nts_cookies cookies; /* at least one */
	/* The NTP server's name or address; empty if it is the same host. */
	char host[NTSKE_HOST_BYTES];
	uint16_t port; /* 123 if the server names no port */
};

void ntske_request(uint8_t request[NTSKE_REQUEST_BYTES]);

/* Writes the context with which the TLS key exporter derives the key for one
 * direction. */
void ntske_context(bool to_client, uint8_t context[NTSKE_CONTEXT_BYTES]);

enum ntske_verdict {
	NTSKE_DONE,
	/* Read more, and then pass all received bytes again. */
	NTSKE_INCOMPLETE,
	/* The exchange has failed, and ntske_parse() has set *why to static
	 * text. */
	NTSKE_FAILED,
};

/* Parses the bytes of the server's response that were received so far.
 * *response is valid only if the result is NTSKE_DONE. */
enum ntske_verdict ntske_parse(struct bytes received,
			       struct ntske_response *response,
			       const char **why);

#endif
