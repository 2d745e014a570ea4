/* The source of a mount in the form of NFS: "HOST[:PORT],...:/DIR".
 *
 * A configuration says who this host is and which keys the nodes have. A remote
 * client dials the hosts and all members. A node prefers its own socket, so one
 * line of fstab serves every host. Failures are printed.
 */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_HOSTSOURCE_H
#define RAFTFS_CLIENT_MOUNT_SETUP_HOSTSOURCE_H

#include <limits.h>

#include "client/lib/known.h"
#include "client/lib/raftfs.h"

struct hostsource {
	struct known_hosts hosts; /* none: the source has another form */
	char dir[PATH_MAX];	  /* in the cluster; "" for its root */
};

/* False also if a file has that name, or the first of a list of sockets. */
bool hostsource_is(const char *text);

bool hostsource_parse(const char *text, struct hostsource *source);

/* False: this host has no configuration or no key. */
bool hostsource_has_joined(const char *config_path);

/* source->dir as seen from the root of fs, which is connected; "" for that
 * root. NULL: it is outside this client's directory. */
const char *hostsource_subdir(const struct hostsource *source,
			      struct raftfs *fs);

#endif
