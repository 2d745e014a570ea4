/* Asks a node for the descriptors of the shared memory pages in which it
 * publishes its state (files.proto, OP_PAGE). */
#ifndef RAFTFS_CLIENT_LIB_PAGES_H
#define RAFTFS_CLIENT_LIB_PAGES_H

#include "client/lib/core/belonging.h"
#include "common/err.h"
#include "proto/files.pb-c.h"

#define PAGES_KINDS (DISTRIBUTED_FS__PAGE_KIND__PAGE_COHERENCE + 1)

struct pages {
	/* A socket to the storaged that has sent the pages. It becomes readable
	 * when that storaged ends. */
	int link;
	/* One descriptor for each page, indexed by enum PageKind; [0] is not
	 * used. */
	int fds[PAGES_KINDS];
};

/* Fetches the descriptors from the storaged at `socket`. The caller closes them
 * with pages_close(). Blocks for a few seconds at most. Errors: CLOSED if
 * nobody listens or answers; PERM if the caller is not root; BUSY to try again
 * soon; OTHER_CLUSTER. */
RFS_MUST_USE enum rfs_err pages_ask(const char *socket,
				    const struct belonging_mark *mark,
				    struct pages *pages);
void pages_close(struct pages *pages);

#endif
