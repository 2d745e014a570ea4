/* Parses the source of a mount in the form that NFS uses:
 * "HOST[:PORT],...:/DIR".
 *
 * A configuration file says who this host is and which keys the nodes have. A
 * remote client tries the named hosts and all members of the cluster. A node
 * prefers its own local socket, so one line of fstab serves every host. The
 * functions print their failures.
 */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_HOSTSOURCE_H
#define RAFTFS_CLIENT_MOUNT_SETUP_HOSTSOURCE_H

#include <limits.h>

#include "client/lib/known.h"
#include "client/lib/raftfs.h"

struct hostsource {
	struct known_hosts hosts; /* Empty if the source has another form. */
	/* The directory in the cluster; "" for its root. */
	char dir[PATH_MAX];
};

/* Returns true if the text has the form HOSTS:/DIR. Returns false if a local
 * file has that name, or if the text is a list that begins with a socket. */
bool hostsource_is(const char *text);

bool hostsource_parse(const char *text, struct hostsource *source);

/* Returns false if this host has no configuration or no key. */
bool hostsource_has_joined(const char *config_path);

/* Returns source->dir relative to the root of `fs`, which must be connected; ""
 * for that root itself. Returns NULL if source->dir is outside this client's
 * directory. */
const char *hostsource_subdir(const struct hostsource *source,
			      struct raftfs *fs);

#endif
