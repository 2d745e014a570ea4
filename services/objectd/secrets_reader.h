/* A helper process (common/os/helper.h) that reads the credentials, the key and
 * the CA file of the object store. The process that talks to the object store
 * opens none of these files. Whatever path that process names, it gets back
 * only parsed credentials, a parsed key and certificates. */
#ifndef RAFTFS_SERVICES_OBJECTD_SECRETS_READER_H
#define RAFTFS_SERVICES_OBJECTD_SECRETS_READER_H

#include "services/objectd/secrets.h"

/* On failure, logs the reason and returns false. */
RFS_MUST_USE bool secrets_reader_start(void);

/* Has the helper process read the credentials and the key, as secrets_load()
 * does. *authorities becomes the PEM text of the file objects.ca, which the
 * caller frees; NULL if that option is not set. It blocks. If the helper is
 * gone, this process exits, because no reload could work any more. */
RFS_MUST_USE bool secrets_reader_load(const struct config_objects *config,
				      struct secrets *secrets,
				      char **authorities,
				      char fault[SECRETS_FAULT_BYTES]);

#endif
