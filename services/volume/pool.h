/* The controller's half of a volume driver. A pool is the set of volumes below
 * one root directory of a cluster.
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
#ifndef RAFTFS_SERVICES_VOLUME_POOL_H
#define RAFTFS_SERVICES_VOLUME_POOL_H

#include "common/units.h"
#include "common/volume_layout.h"
#include "services/volume/core/volume.h"
#include "services/volume/reason.h"

struct volume_pool;

struct volume_pool_config {
	const char *source; /* `where` of raftfs_open(); may be NULL */
	/* The directory of all volumes; NULL means VOLUME_ROOT. It is made with
	 * the first volume. */
	const char *root;
	/* A driver's half-made volumes are removed when that driver has shown
	 * no sign of life for this time. 0 means one minute. */
	int64_t abandoned_ns;
};

/* Opens the pool; this works even if the cluster does not answer. It starts
 * threads that copy volumes and empty the trash, so block signals first. The
 * strings of *config are copied. */
RFS_MUST_USE enum rfs_err
volume_pool_open(const struct volume_pool_config *config,
		 struct volume_pool **pool);

/* Stops the threads. No other call may be running. NULL is allowed. */
void volume_pool_close(struct volume_pool *pool);

/* Returns the volume_pool to use for the next operation. `first` is the result
 * of volume_pool_open(). If the cluster was replaced, all calls on the old
 * volume_pool fail, and this function opens another for the new cluster. Each
 * result stays valid until `first` is closed. */
struct volume_pool *volume_pool_current(struct volume_pool *first);

/* volume_pool_brief() returns a handle for the same volumes, on which each
 * request has the time limit VOLUME_BRIEF_NS. */
#define VOLUME_BRIEF_NS (3 * NS_PER_SEC)
struct volume_pool *volume_pool_brief(struct volume_pool *pool);

/* Returns true if this host is a node of the cluster, and false if it is a
 * remote client. */
bool volume_pool_is_on_node(const struct volume_pool *pool);

/* Returns OK if the cluster answers within limit_ns. */
RFS_MUST_USE enum rfs_err volume_pool_probe(struct volume_pool *pool,
					    int64_t limit_ns);

/* Gets the cluster's size and free space. If a quota covers the volumes' root
 * directory, gets those of the quota instead. */
RFS_MUST_USE enum rfs_err volume_pool_space(struct volume_pool *pool,
					    uint64_t *total_bytes,
					    uint64_t *free_bytes);

/* Makes a volume or snapshot, or returns the existing one that has this name.
 *
 * A copy has the content that its source had at record.created_ns. That time
 * has passed when the call returns. If copying takes longer than wait_ns, it
 * goes on in the background and is_ready is false; repeat the call then. If the
 * source itself is not ready, the call first waits up to wait_ns for the
 * source.
 *
 * A snapshot exists as soon as the call returns, and its point in time is
 * final. A volume that is not ready is visible only to volume_delete(). After
 * an error, or if another driver takes over, the volume's copy begins again
 * from a later state of the source.
 *
 * Errors: EXIST if a volume of this name does not satisfy `spec`; NOENT if the
 * source or the existing directory is missing; RANGE if the source is larger
 * than the volume; FULL if the cluster has too many snapshots; CORRUPT if a
 * snapshot's data was lost before it was copied.
 */
RFS_MUST_USE enum rfs_err volume_create(struct volume_pool *pool,
					const struct volume_spec *spec,
					int64_t wait_ns, struct volume *volume);

/* Looks up a volume or snapshot by its id. If the volume uses an existing
 * directory (record.existing) and that directory is missing, volume->ino is 0.
 */
RFS_MUST_USE enum rfs_err volume_find(struct volume_pool *pool,
				      enum volume_kind kind, const char *id,
				      struct volume *volume);

/* Finds a volume like volume_find(), but may leave volume->record empty. A
 * volume made by release 0.10 has its record only in a file, whose data may be
 * only in the object store. This function does not read that file. */
RFS_MUST_USE enum rfs_err volume_locate(struct volume_pool *pool,
					const char *id, struct volume *volume);

/* Fills *volume for any existing directory, so that it can be mounted like a
 * volume (a static volume). The result has no record, and the id "". The path
 * must not be derived from a volume id. Returns INVALID if the path is
 * relative, has "..", or leads through a symbolic link or into a snapshot of
 * the file system. It also returns INVALID if a mount of the directory would
 * expose the records of volumes. */
RFS_MUST_USE enum rfs_err volume_find_directory(struct volume_pool *pool,
						const char *path,
						struct volume *volume);

/* volume_list() gives up to `most` volumes (0 for all), sorted by id with
 * strcmp(). It begins after the id `after`, which need not exist; NULL begins
 * at the first id. If source_id is not NULL, only the copies of that volume are
 * listed. The caller frees *list. */
struct volume_query {
	enum volume_kind kind;
	const char *after;
	const char *source_id;
	size_t most;
};

RFS_MUST_USE enum rfs_err volume_list(struct volume_pool *pool,
				      const struct volume_query *query,
				      struct volume **list, size_t *count,
				      bool *has_more);

/* Deletes a volume or snapshot. The call takes only a few log commits; the data
 * is removed in the background. An unfinished copy is cancelled. A directory
 * that existed before the volume stays. Returns OK also if there is no such
 * volume, and NOTEMPTY if a host has claimed it (volume_claim()) or mounted it
 * (users.h). */
RFS_MUST_USE enum rfs_err volume_delete(struct volume_pool *pool,
					enum volume_kind kind, const char *id);

/* Raises the volume's quota to at least `bytes`. A volume without a limit stays
 * unlimited. Returns INVALID if the volume was made from an existing directory.
 */
RFS_MUST_USE enum rfs_err volume_expand(struct volume_pool *pool,
					const char *id, uint64_t bytes,
					struct volume *volume);

/* A volume's usage as df(1) shows it. For a volume without a quota, these are
 * the figures of the whole cluster. */
struct volume_usage {
	uint64_t total_bytes, used_bytes, free_bytes;
	uint64_t total_files, used_files, free_files;
};

RFS_MUST_USE enum rfs_err volume_measure(struct volume_pool *pool,
					 const struct volume *volume,
					 struct volume_usage *usage);

/* These two add and remove a claim: a record that `host` uses the volume.
 * volume_delete() refuses a volume that has a claim. Claims are for callers
 * such as Docker, which do not know the users on other hosts. `host` must pass
 * volume_id_is_valid(). Releasing a volume that is not claimed is OK. */
RFS_MUST_USE enum rfs_err volume_claim(struct volume_pool *pool, const char *id,
				       const char *host);
RFS_MUST_USE enum rfs_err volume_release(struct volume_pool *pool,
					 const char *id, const char *host);

/* Writes the hosts that have claimed the volume into `hosts`, separated by ",
 * ". A text that does not fit is cut. */
RFS_MUST_USE enum rfs_err volume_claims(struct volume_pool *pool,
					const char *id, char *hosts,
					size_t bytes);

#endif
