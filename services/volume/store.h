/* The volumes of a cluster: the controller's half of a volume driver.
 *
 * Any thread may call any function, and any number of drivers on any hosts may
 * use one root. Calls block, for the time limit of libraftfs at each request.
 * Each may be repeated, also after an error or a crash. volume_reason() has the
 * text of each error.
 *
 * Errors of all functions:
 *	INVALID		the request is wrong in itself
 *	NOENT		there is no such volume; also for a malformed id
 *	PERM		this host lacks the right. A remote client needs
 *			`--squash none`. It cannot set a quota, or copy a volume
 *	CORRUPT		that id names no directory, or its record is damaged
 *	NOSPC, DQUOT	the cluster, or a quota above the root, is full
 *	BUSY, TIMEDOUT, UNKNOWN, NO_QUORUM, CLOSED	try again later
 */
#ifndef RAFTFS_SERVICES_VOLUME_STORE_H
#define RAFTFS_SERVICES_VOLUME_STORE_H

#include "common/units.h"
#include "common/volume_layout.h"
#include "services/volume/core/volume.h"
#include "services/volume/reason.h"

struct volume_store;

struct volume_store_config {
	const char *source; /* `where` of raftfs_open(); may be NULL */
	const char *root;   /* NULL: VOLUME_ROOT. The first volume makes it */
	/* Unfinished work of a driver that is silent for so long is removed.
	 * 0: one minute. */
	int64_t abandoned_ns;
};

/* Needs no answer of the cluster. Starts threads for copies and for the trash,
 * so block signals first. The strings are copied. */
RFS_MUST_USE enum rfs_err
volume_store_open(const struct volume_store_config *config,
		  struct volume_store **store);

/* Stops the threads. No other call may be running. NULL is allowed. */
void volume_store_close(struct volume_store *store);

/* The store for the next operation. `first` is the result of
 * volume_store_open(). After its cluster was replaced, all calls of a store
 * fail, and this opens one for the new cluster. Each stays valid until `first`
 * is closed. */
struct volume_store *volume_store_current(struct volume_store *first);

/* The same store; each of its requests has this time limit. */
#define VOLUME_BRIEF_NS (3 * NS_PER_SEC)
struct volume_store *volume_store_brief(struct volume_store *store);

/* False: this host is a remote client. */
bool volume_store_is_on_node(const struct volume_store *store);

/* Does the cluster answer within this time? */
RFS_MUST_USE enum rfs_err volume_store_probe(struct volume_store *store,
					     int64_t limit_ns);

/* The cluster's size and free space, or those of a quota above the root. */
RFS_MUST_USE enum rfs_err volume_store_space(struct volume_store *store,
					     uint64_t *total_bytes,
					     uint64_t *free_bytes);

/* Makes a volume or snapshot, or gives the one that has this name.
 *
 * A copy shows its source at one moment, record.created_ns, which has passed
 * when the call returns. If copying takes longer than wait_ns, it goes on in
 * the background and is_ready is false: repeat the call.
 *
 * A snapshot exists from then on, and its moment is final. A volume is seen
 * only by volume_delete() until it is ready. After an error, or with another
 * driver, it begins again with a later moment. It first waits up to wait_ns for
 * a source that is not ready.
 *
 * EXIST: the name has a volume that does not satisfy `spec`; NOENT: the source
 * or the existing directory is missing; RANGE: the source is larger than the
 * volume; FULL: the cluster has too many snapshots; CORRUPT: the snapshot
 * has lost its moment. */
RFS_MUST_USE enum rfs_err volume_create(struct volume_store *store,
					const struct volume_spec *spec,
					int64_t wait_ns, struct volume *volume);

/* If the existing directory of a volume is missing, its ino is 0. */
RFS_MUST_USE enum rfs_err volume_find(struct volume_store *store,
				      enum volume_kind kind, const char *id,
				      struct volume *volume);

/* The same for a volume, but its record may stay empty. So a volume of 0.10 is
 * found without the object store. */
RFS_MUST_USE enum rfs_err volume_locate(struct volume_store *store,
					const char *id, struct volume *volume);

/* Describes any directory as a static volume without a record; its id is "".
 * The path must not come from a volume id. INVALID: it is relative, has "..",
 * leads through a symbolic link or into the past, or would show the records of
 * volumes. */
RFS_MUST_USE enum rfs_err volume_find_directory(struct volume_store *store,
						const char *path,
						struct volume *volume);

/* Gives up to `most` volumes (0: all) whose ids follow `after` (NULL: from the
 * start), in the order of strcmp(). `after` need not exist. source_id, if not
 * NULL, selects the copies of that volume. The caller frees *list. */
struct volume_query {
	enum volume_kind kind;
	const char *after;
	const char *source_id;
	size_t most;
};

RFS_MUST_USE enum rfs_err volume_list(struct volume_store *store,
				      const struct volume_query *query,
				      struct volume **list, size_t *count,
				      bool *has_more);

/* Takes a few commits; the data is removed in the background. An unfinished
 * copy is cancelled, and an existing directory stays. OK also if there is no
 * such volume. NOTEMPTY: a host has claimed it, or mounted it (users.h). */
RFS_MUST_USE enum rfs_err volume_delete(struct volume_store *store,
					enum volume_kind kind, const char *id);

/* Raises the quota to at least `bytes`. A volume without a limit stays so.
 * INVALID: it stands for an existing directory. */
RFS_MUST_USE enum rfs_err volume_expand(struct volume_store *store,
					const char *id, uint64_t bytes,
					struct volume *volume);

/* The figures of df(1): without a quota, those of the cluster. */
struct volume_usage {
	uint64_t total_bytes, used_bytes, free_bytes;
	uint64_t total_files, used_files, free_files;
};

RFS_MUST_USE enum rfs_err volume_measure(struct volume_store *store,
					 const struct volume *volume,
					 struct volume_usage *usage);

/* A claim keeps volume_delete() from a volume until it is released. It is for
 * callers that do not know the users on other hosts, as Docker. `host` is a
 * valid id. Releasing what is not claimed is OK. */
RFS_MUST_USE enum rfs_err volume_claim(struct volume_store *store,
				       const char *id, const char *host);
RFS_MUST_USE enum rfs_err volume_release(struct volume_store *store,
					 const char *id, const char *host);

/* The hosts with claims, with ", " between them; cut to fit. */
RFS_MUST_USE enum rfs_err volume_claims(struct volume_store *store,
					const char *id, char *hosts,
					size_t bytes);

#endif
