/* Node identity: one Ed25519 key pair per node (libsodium).
 *
 * The secret lives in a file of mode 0400; public keys are 32 bytes, base64 in
 * raftfs.conf. There is no CA and no expiry date, because nodes must be able to
 * talk even when their clocks are wrong.
 */
#ifndef RAFTFS_COMMON_OS_KEYS_H
#define RAFTFS_COMMON_OS_KEYS_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

#define KEY_PUBLIC_BYTES 32
#define KEY_SEED_BYTES	 32
#define KEY_TEXT_BYTES	 48 /* base64 of a public key, and a NUL */
#define KEY_SIGNATURE_BYTES 64

/* A new key's file name has one of these endings until the cluster has accepted
 * the key. */
#define KEY_ENDING_JOIN "next"
#define KEY_ENDING_REKEY "rekey"

struct node_key {
	uint8_t public_key[KEY_PUBLIC_BYTES];
	uint8_t seed[KEY_SEED_BYTES]; /* secret; wipe with keys_wipe() */
};

/* Call once per process before anything below; aborts if libsodium cannot
 * start. */
void keys_init(void);

RFS_MUST_USE enum rfs_err keys_generate(struct node_key *key);

/* Write to a new file, mode 0400, durable; EXIST when there is one already. */
RFS_MUST_USE enum rfs_err keys_save(const char *path,
				    const struct node_key *key);

/* Reads a key pair from its file. Returns NOENT, CORRUPT, or DENIED if others
 * than the owner may read the file. Each error is logged, with the path and
 * what to do. */
RFS_MUST_USE enum rfs_err keys_load(const char *path, struct node_key *key);
/* Like keys_load(), but also logs and returns DENIED if the public key is not
 * `expected`. */
RFS_MUST_USE enum rfs_err
keys_load_own(const char *path, const uint8_t expected[KEY_PUBLIC_BYTES],
	      struct node_key *key);
void keys_wipe(struct node_key *key);

void keys_public_text(const uint8_t public_key[KEY_PUBLIC_BYTES],
		      char text[KEY_TEXT_BYTES]);
RFS_MUST_USE enum rfs_err
keys_public_parse(const char *text, uint8_t public_key[KEY_PUBLIC_BYTES]);

/* Ed25519 over a message. keys_verify() returns DENIED if the signature is
 * wrong. */
void keys_sign(const struct node_key *key, const void *message, size_t bytes,
	       uint8_t signature[KEY_SIGNATURE_BYTES]);
RFS_MUST_USE enum rfs_err
keys_verify(const uint8_t public_key[KEY_PUBLIC_BYTES], const void *message,
	    size_t bytes, const uint8_t signature[KEY_SIGNATURE_BYTES]);

/* Computes a secret that this node and a peer share without exchanging a
 * message: X25519 of their two keys. Returns INVALID if the peer's key is not a
 * point of the curve. Wipe the secret after deriving keys from it. */
RFS_MUST_USE enum rfs_err
keys_shared_secret(const struct node_key *key,
		   const uint8_t peer_public[KEY_PUBLIC_BYTES],
		   uint8_t secret[32]);

#endif
