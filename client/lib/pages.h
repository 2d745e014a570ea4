/* Asking a node for its shared pages (files.proto, OP_PAGE). */
#ifndef RAFTFS_CLIENT_LIB_PAGES_H
#define RAFTFS_CLIENT_LIB_PAGES_H

#include "client/lib/core/belonging.h"
#include "common/err.h"
#include "proto/files.pb-c.h"

#define PAGES_KINDS (DISTRIBUTED_FS__PAGE_KIND__PAGE_COHERENCE + 1)

struct pages {
	int link;	      /* readable once that storaged has ended */
	int fds[PAGES_KINDS]; /* by enum PageKind; [0] is not used */
};

/* All descriptors are the caller's, to be freed by pages_close(). Blocks for
 * some seconds at most. CLOSED: nobody listens, or no answer; PERM: for root
 * alone; BUSY: try again soon; OTHER_CLUSTER. */
RFS_MUST_USE enum rfs_err pages_ask(const char *socket,
				    const struct belonging_mark *mark,
				    struct pages *pages);
void pages_close(struct pages *pages);

#endif
