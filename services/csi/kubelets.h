/* Keeps a socket of the CSI driver in the plugin registry of each kubelet of
 * this host. A registry is a directory that the kubelet watches.
 *
 * A registry may appear, and be wiped, at any time. A socket that another
 * driver process serves is left alone, and is taken over when that process
 * ends. Only the loop's thread calls these functions.
 */
#ifndef RAFTFS_SERVICES_CSI_KUBELETS_H
#define RAFTFS_SERVICES_CSI_KUBELETS_H

#include <sys/stat.h>
#include <sys/un.h>

#include "services/grpc/callers.h"

#define KUBELETS_MAX 8

struct kubelet {
	const char *dir;
	struct sockaddr_un address;
	/* NULL while this driver has no socket in dir */
	struct listener *listener;
	struct stat socket; /* stat(2) of the listener's socket file */
	bool has_other_driver;
	/* How many periodic checks of `dir` are still to be skipped after a
	 * failure. */
	unsigned int pause_looks;
};

/* The owner sets each `dir`, and the fields before `callers`. */
struct kubelets {
	struct kubelet all[KUBELETS_MAX];
	size_t count;
	/* Called when this driver has taken over the socket of another
	 * driver. */
	void (*took_over)(void *ctx);
	void *ctx;

	struct callers *callers;
	ev_timer timer;
};

/* Returns false if a directory is relative, or too long for a socket's path. */
RFS_MUST_USE bool kubelets_name_sockets(struct kubelets *kubelets,
					const char *driver);

/* Begins to keep the sockets in the kubelets' directories. Their connections go
 * to `callers`. A failure is logged, and the attempt is repeated later. */
void kubelets_start(struct kubelets *kubelets, struct ev_loop *loop,
		    struct callers *callers);

/* Removes the sockets. */
void kubelets_stop(struct kubelets *kubelets, struct ev_loop *loop);

#endif
