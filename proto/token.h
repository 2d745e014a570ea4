/* Tokens, with which a host joins a cluster.
 *
 *	node1.TEXT or client1.TEXT
 *	TEXT: base64url of pin (16 bytes), secret (16) and checksum (4)
 *
 * The pin is a hash of the cluster's key, which every node derives from the
 * cluster's secret. The token's secret is the seed of the invitation's key; it
 * never leaves the host. Both ends sign the two keys of their TLS connection,
 * so a signature is useless on any other connection.
 */
#ifndef RAFTFS_PROTO_TOKEN_H
#define RAFTFS_PROTO_TOKEN_H

#include <stdbool.h>

#include "common/bytes.h"
#include "common/os/keys.h"

#define TOKEN_PIN_BYTES	   16
#define TOKEN_SECRET_BYTES 16
#define TOKEN_TEXT_BYTES   64 /* with the NUL */

struct token {
	bool for_client;
	uint8_t pin[TOKEN_PIN_BYTES];
	uint8_t secret[TOKEN_SECRET_BYTES];
};

void token_format(const struct token *token, char text[TOKEN_TEXT_BYTES]);

/* Parses a token, ignoring white space around it. Returns NULL on success, or
 * else a text that says what is wrong. */
const char *token_parse(struct bytes text, struct token *token);

/* Derive a key pair from the token's secret, or from the cluster's secret. The
 * caller wipes *key with keys_wipe() after use. */
void token_invitation_key(const struct token *token, struct node_key *key);
void token_cluster_key(struct bytes cluster_secret, struct node_key *key);

void token_pin(const uint8_t cluster_key[KEY_PUBLIC_BYTES],
	       uint8_t pin[TOKEN_PIN_BYTES]);

/* The data that both ends of a join sign: the joining host with the key from
 * its token, and the answering node with the cluster's key. */
struct token_meeting {
	uint8_t pin[TOKEN_PIN_BYTES];
	uint8_t host[KEY_PUBLIC_BYTES]; /* TLS key of the host that joins */
	uint8_t node[KEY_PUBLIC_BYTES]; /* TLS key of the node that answers */
};

#endif
