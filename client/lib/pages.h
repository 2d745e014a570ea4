/* Asking a node for its shared pages (files.proto, OP_PAGE). */
#ifndef RAFTFS_CLIENT_LIB_PAGES_H
#define RAFTFS_CLIENT_LIB_PAGES_H

#include "client/lib/core/belonging.h"
#include "common/err.h"
#include "proto/files.pb-c.h"

#define PAGES_KINDS (DISTRIBUTED_FS__PAGE_KIND__PAGE_COHERENCE + 1)

struct pages {
	/* A socket; readable once that storaged has ended. */
	int link;
	int fds[PAGES_KINDS]; /* by enum PageKind; [0] is not used */
};

/* The caller owns all descriptors, and frees them with pages_close(). Blocks
 * for a few seconds at most. Errors: CLOSED if nobody listens or answers; PERM
 * if the caller is not root; BUSY to try again soon; OTHER_CLUSTER. */
RFS_MUST_USE enum rfs_err pages_ask(const char *socket,
				    const struct belonging_mark *mark,
				    struct pages *pages);
void pages_close(struct pages *pages);

#endif
