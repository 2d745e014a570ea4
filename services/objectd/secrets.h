/* Reads and parses the secrets for the object store: the credentials and the
 * encryption key. No error text quotes a file's content. */
#ifndef RAFTFS_SERVICES_OBJECTD_SECRETS_H
#define RAFTFS_SERVICES_OBJECTD_SECRETS_H

#include "common/config/config.h"
#include "services/objectd/cipher.h"

#define SECRETS_FAULT_BYTES 512

struct secrets {
	char access_key[256];
	char secret_key[256];
	char token[8192]; /* the session token; empty if there is none */
	bool has_key;
	uint8_t key[CIPHER_KEY_BYTES];
};

/* These two parse a file's content into *secrets, and modify `text` in doing
 * so. They return NULL on success, or a static error text. */
const char *secrets_parse_credentials(char *text, struct secrets *secrets);
const char *secrets_parse_key(char *text, struct secrets *secrets);

/* Reads the credentials and the key from the files that the configuration
 * names, and checks that the CA file can be read. On failure, writes the reason
 * to `fault`, returns false and leaves *secrets unchanged. */
RFS_MUST_USE bool secrets_load(const struct config_objects *config,
			       struct secrets *secrets,
			       char fault[SECRETS_FAULT_BYTES]);

/* Overwrites the credentials with asterisks wherever they occur in `text`, a
 * message from the S3 server. It also hides long words that are a part of a
 * credential, and words as long as a signature. */
void secrets_hide(const struct secrets *secrets, char *text);

/* Removes all but certificates and revocation lists from PEM text. */
void secrets_keep_certificates(char *text);

/* Reads the file objects.ca, filters it with secrets_keep_certificates(), and
 * sets *pem to the result, which the caller frees. *pem is unchanged if the
 * option is not set, and on failure. */
RFS_MUST_USE bool secrets_load_authorities(const struct config_objects *config,
					   char **pem,
					   char fault[SECRETS_FAULT_BYTES]);

#endif
