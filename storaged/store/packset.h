/* The packs of a pack store, and which record is where. Only for packs.c.
 *
 * A pack has its index either in memory or in a file:
 *
 *	              sealed and durable: packset_use_file()
 *	packindex.h  ---------------------------------------->  indexfile.h
 *	             <----------------------------------------
 *	              the file is damaged
 *
 * After a crash several packs may have a live record of one id. That of the
 * newest pack counts. The loop's thread only; a call may read an index.
 */
#ifndef RAFTFS_STORAGED_STORE_PACKSET_H
#define RAFTFS_STORAGED_STORE_PACKSET_H

#include "storaged/store/indexfile.h"

struct pack {
	struct id_span ids;	 /* no record has an id outside */
	struct indexfile *index; /* NULL: the table is in use */
	struct packindex table;
	struct pack_counts live;
	bool is_unreadable; /* the index is damaged, and the scan has failed */

	uint32_t number;
	int fd; /* -1: closed for now */
	uint64_t used_ticks;
	uint64_t file_bytes;
	uint64_t hole_bytes;	/* of those; earlier releases made holes */
	uint64_t durable_bytes; /* a sync proved so many */
	/* Found at open, with records behind durable_bytes: a sync of an
	 * earlier process may have failed on them. */
	bool found;
	uint64_t found_records;
	/* A sync failed: what the disk holds is unknown. Its records are copied
	 * to another pack, as by compaction. */
	bool failed;
	/* This sync makes the records durable that have replaced some here. */
	uint64_t needed_sync;
	uint32_t damaged_records; /* the last compaction left them here */
	bool is_padded; /* it was the spare, and has blocks behind its end */
	/* A pack emptied by compaction goes once its copies are durable:
	 * EMPTIED, DOOMED by the next sync that begins, removed at its end. */
	enum { PACK_KEPT, PACK_EMPTIED, PACK_DOOMED } fate;
};

struct packset {
	int dir_fd;
	struct pack **list; /* ascending by number */
	size_t count, capacity;
	size_t open_files;
	uint64_t ticks;
	uint64_t syncs_begun;
	uint64_t rescans;	/* of packs whose index was damaged */
	struct id_spans doubts; /* as packs_take_doubts() */
	struct indexfile_cache *cache;
	/* Only these packs may have an id of the window; the newest is first.
	 * Most lookups are near the one before, and so skip all other packs. */
	struct id_span window;
	struct pack **candidates;
	size_t candidate_count;
};

/* Takes dir_fd. NULL: no memory. */
struct packset *packset_new(int dir_fd);
void packset_free(struct packset *set); /* may be NULL */

/* An empty pack at the end of the list. NULL: no memory. */
struct pack *packset_append(struct packset *set, uint32_t number);
void packset_remove(struct packset *set, struct pack *pack);

/* The first pack with at least this number, and the last of all; or NULL. */
struct pack *packset_from(const struct packset *set, uint32_t number);
struct pack *packset_last(const struct packset *set);

bool pack_is_durable(const struct pack *pack);

/* Sets pack->fd, and may close that of another pack. Logged. */
RFS_MUST_USE enum rfs_err packset_open(struct packset *set, struct pack *pack,
				       bool create);

/* Sets file_bytes, hole_bytes and is_padded from the file. IO (logged). */
RFS_MUST_USE enum rfs_err packset_measure(const struct packset *set,
					  struct pack *pack);

/* Opens the index of the last pack, or else scans the pack. IO, NOMEM. */
RFS_MUST_USE enum rfs_err packset_load(struct packset *set, struct pack *pack);

/* The place of the live record; all zero if there is none. */
struct pack_place packset_find(struct packset *set, uint64_t id);

/* A new record in the last pack replaces all others of its id. NOMEM. */
RFS_MUST_USE enum rfs_err packset_add(struct packset *set,
				      const struct pack_place *place);

/* Deletes the records of this id; or only those that the record in the pack
 * `number` replaces. */
void packset_delete(struct packset *set, uint64_t id);
void packset_delete_older(struct packset *set, uint64_t id, uint32_t number);

/* The places of pack->live.records records, in no order. The caller frees them.
 * NULL: no memory, or the pack is unreadable. */
struct pack_place *packset_places(struct packset *set, struct pack *pack);

/* indexfile_write() has written these places. Some may be deleted by now.
 * False: the pack keeps the index that it has. */
bool packset_use_file(struct packset *set, struct pack *pack,
		      const struct pack_place *places, uint32_t count);

#endif
