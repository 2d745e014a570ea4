/* The helper process (common/os/helper.h) that reads the files of the section
 * objects. The process that talks to the object store opens none of them. It
 * gets only parsed credentials, a parsed key and certificates, whatever path it
 * names. */
#ifndef RAFTFS_SERVICES_OBJECTD_SECRETS_READER_H
#define RAFTFS_SERVICES_OBJECTD_SECRETS_READER_H

#include "services/objectd/secrets.h"

/* On failure, logs the reason and returns false. */
RFS_MUST_USE bool secrets_reader_start(void);

/* As secrets_load(). *authorities becomes the PEM text of objects.ca, which the
 * caller frees; NULL if that is not set. It blocks. Without the helper no
 * reload can work, so the process exits if it is gone. */
RFS_MUST_USE bool secrets_reader_load(const struct config_objects *config,
				      struct secrets *secrets,
				      char **authorities,
				      char fault[SECRETS_FAULT_BYTES]);

#endif
