/* Lets a witness node check that it may delete its copy of a chunk. A witness
 * keeps only data that a data node lacks. So each voting data node must have
 * just read its own synced copy from the disk, with the right hash (STORAGE.md
 * N3).
 *
 * The nodes are asked in turn, each about the chunks that the earlier ones
 * have confirmed. A node that lacks much is asked first the next time, so the
 * others do not read the same chunks again and again.
 *
 *	empty --read_back_add()--> filled --read_back_ask()--> open --> answered
 *	  ^------------------------read_back_take()-----------------------'
 *
 *	question  for each chunk: its id, and the first 8 bytes of its SHA-256
 *	answer	  for each chunk one byte: 0xa5 confirms it, and 0 does not
 */
#ifndef RAFTFS_STORAGED_DATA_READ_BACK_H
#define RAFTFS_STORAGED_DATA_READ_BACK_H

#include "storaged/core/query.h"
#include "storaged/peer/cluster.h"
#include "storaged/peer/members.h"

#define READ_BACK_CHUNKS_MAX 1024u

/* The struct must stay valid until the cluster module is stopped. */
struct read_back {
	const struct members *members;
	struct cluster *cluster;

	/* The rest is zero at first. */
	bool is_open;
	uint32_t count;
	uint64_t bytes;
	struct read_back_item {
		uint64_t chunk;
		/* The first 8 bytes of the chunk's hash. The id alone does not
		 * identify the content, because a cluster that was restored
		 * from disk images uses ids again (E10). */
		uint64_t tag;
		bool is_confirmed;
	} items[READ_BACK_CHUNKS_MAX];
	uint64_t members_index;
	int64_t asked_raw_ns;
	/* The members that are not asked yet, with a bit for each index in the
	 * list of members. */
	uint32_t unasked;
	uint32_t node; /* the id of the node that is being asked */
	uint32_t first_node;
};

/* Returns true if there are two or more voting data nodes, and all are
 * connected. */
bool read_back_is_possible(const struct read_back *read_back);

/* Adds a chunk to the list of chunks that the data nodes will be asked to
 * confirm. Must not be called while is_open is set. Returns false if this chunk
 * has filled the list. */
bool read_back_add(struct read_back *read_back, uint64_t chunk,
		   const struct query_chunk *record);
void read_back_ask(struct read_back *read_back);

/* Collects the answers, in read_back->items. Must not be called while is_open
 * is set. Returns the number of items, which are valid until the next
 * read_back_add(). Answers that are too old, or from before a change of
 * members, confirm nothing. */
uint32_t read_back_take(struct read_back *read_back);

struct read_back_server {
	struct work_pool *pool;
	struct state *state;
	struct packs *packs;
	struct chunks *chunks;
	struct checkpoint *checkpoint;
	struct bad_chunks *bad_chunks;
};

/* Answers a peer's cluster_get_read_back(): reads the listed chunks from this
 * disk, and confirms those that are synced and intact. If some of them lie in
 * pack files that are not synced yet, it starts a sync, so that it can confirm
 * them the next time. `done` may be called from inside this call. */
void read_back_serve(const struct read_back_server *server,
		     struct bytes question, cluster_get_done *done, void *ctx);

#endif
