/* The credentials of the object store and the encryption key, and their files.
 * No fault quotes a file's content. */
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

/* Both return the fault as static text, or NULL. They change `text`. */
const char *secrets_parse_credentials(char *text, struct secrets *secrets);
const char *secrets_parse_key(char *text, struct secrets *secrets);

/* Reads the files that the section `objects` names, and checks that its CA file
 * can be read. On failure, returns false and leaves *secrets unchanged. */
RFS_MUST_USE bool secrets_load(const struct config_objects *config,
			       struct secrets *secrets,
			       char fault[SECRETS_FAULT_BYTES]);

/* Overwrites the credentials in a server's text with asterisks. It also hides
 * longer words that are a part of them, and words as long as a signature. */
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
