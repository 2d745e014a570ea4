/* How much room is left: on this node, in the cluster, and in quotas. */
#ifndef RAFTFS_STORAGED_SERVER_SPACE_H
#define RAFTFS_STORAGED_SERVER_SPACE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "common/holders.h"
#include "storaged/core/command.h"
#include "storaged/core/record/kv.h"
#include "storaged/runtime.h"
#include "storaged/request/request.h"
#include "storaged/server/peer_space.h"

struct disks_entry;

struct space_deps {
	const struct runtime *rt;
	struct state *state;
	struct chunks *chunks;
	struct cache *cache;
	const struct store_probe *store_probe;
	const bool *disk_full;
	struct peer_space *peers;
	struct snapshot_sizes *sizes;
};

/* Returns the size of this node's disk for chunks, and how much more file data
 * the node can take before it counts as full. By default, the cluster drops
 * past states of the tree when it needs room, so their data counts as free. If
 * the administrator has set how long they are kept, their data counts as used.
 *
 * With the object store on, all file data counts as used, and a PiB counts as
 * free while the object store takes data. That does not apply to a node of
 * ROLE_KEEP_ALL.
 */
struct holders_space space_of_node(const struct space_deps *deps,
				   struct kv *kv);

bool space_is_witness(const struct space_deps *deps);

/* Returns the size of this node's disk for chunks, or 0 if that disk is out of
 * service. */
uint64_t space_chunk_disk_bytes(const struct space_deps *deps);

/* Returns true if the object store has the data, and this node keeps only a
 * cache of it. */
bool space_is_cache(const struct space_deps *deps, struct kv *kv);

/* Returns the bytes on `disk` that only past states of the tree need. Only the
 * history that a cluster keeps by default counts; the history for a period that
 * an administrator has chosen does not. Small chunks that came in log entries
 * are counted on the first disk of data_dir. */
uint64_t space_window_bytes(const struct space_deps *deps, struct kv *kv,
			    const struct disks_entry *disk);

/* Returns how many bytes can be written before this node becomes full, or
 * UINT64_MAX on a witness. The figure ignores the object store. It also ignores
 * the space that the cluster could free by dropping past states of the tree. */
uint64_t space_own_room_bytes(const struct space_deps *deps);

/* The figures of df: the data that a writer can store now, through any node. */
struct holders_space space_now(const struct space_deps *deps, struct kv *kv);

/* Checks whether the range of a FALLOCATE command would fit now. The command
 * reserves nothing, so this is the only check. Call it before the command is
 * proposed, once this node has applied all committed entries.
 *
 * Returns DQUOT or NOSPC if room is lacking. Returns OK in all other cases,
 * also for other commands, and if the check itself fails.
 */
RFS_MUST_USE enum rfs_err space_for(const struct space_deps *deps,
				    const struct command *command);

/* Returns true if file data may be sent inside a log entry. No node can refuse
 * such data, so this disk and a majority of the nodes must have room. */
bool space_admits_logged(const struct space_deps *deps);

/* Returns true if the cluster is nearly full. Changes that a mount has
 * accepted, but not sent yet, may then have to wait for room (rule H18). */
bool space_is_scarce(const struct space_deps *deps);

/* Returns true if the command must be refused, because its new metadata would
 * take the room that the next full snapshot of the state needs (rule D9). */
bool space_refuses_metadata(const struct space_deps *deps,
			    const struct command *command);

/* Answers OP_ROOM, which asks how much a file may still grow. It answers at
 * once from this node's state, which may be out of date. */
void space_answer(const struct space_deps *deps, struct request *request);

#endif
