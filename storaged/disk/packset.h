/* The list of all packs (files of many small chunks), and the lookup of a
 * record in them by its id. Only for packs.c.
 *
 * A pack has its index either in memory or in a file:
 *
 *	              sealed and durable: packset_use_file()
 *	packindex.h  ---------------------------------------->  indexfile.h
 *	             <----------------------------------------
 *	              the file is damaged
 *
 * After a crash several packs may have a live record of one id. The record in
 * the newest pack counts. The loop's thread only; a call may read an index.
 */
#ifndef RAFTFS_STORAGED_DISK_PACKSET_H
#define RAFTFS_STORAGED_DISK_PACKSET_H

#include "storaged/disk/indexfile.h"

struct pack {
	/* all ids of the pack's records lie in this span */
	struct id_span ids;
	/* the index file; NULL while the index is in memory, in `table` */
	struct indexfile *index;
	struct packindex table;
	struct pack_counts live;
	/* True if the pack's index is damaged, and a scan of the pack to
	 * rebuild the index has failed. */
	bool is_unreadable;

	uint32_t number;
	int fd; /* -1 while the file is closed */
	uint64_t used_ticks;
	uint64_t file_bytes;
	/* Bytes within file_bytes that are holes. Only earlier releases punched
	 * holes into packs. */
	uint64_t hole_bytes;
	uint64_t durable_bytes; /* the length that a sync has made durable */
	/* The pack existed at startup, and had records after durable_bytes. An
	 * earlier process may have failed to sync those records. */
	bool found;
	uint64_t found_records;
	/* A sync of this pack has failed, so its content on disk is unknown.
	 * Its records are copied to another pack, as in a compaction. */
	bool failed;
	/* The number of the sync that this pack waits for. When a record here
	 * is replaced by one in a newer pack, that sync makes the new record
	 * durable. */
	uint64_t needed_sync;
	/* The number of damaged records that the last compaction could not copy
	 * out of this pack. */
	uint32_t damaged_records;
	/* The pack was made from the preallocated spare file (packspare.h), so
	 * it has allocated blocks after its end. */
	bool is_padded;
	/* A pack that compaction has emptied is removed once the copies are
	 * durable. It is first EMPTIED, becomes DOOMED when the next sync
	 * begins, and is removed when that sync ends. */
	enum { PACK_KEPT, PACK_EMPTIED, PACK_DOOMED } fate;
};

struct packset {
	int dir_fd;
	struct pack **list; /* ascending by number */
	size_t count, capacity;
	size_t open_files;
	uint64_t ticks;
	uint64_t syncs_begun;
	uint64_t rescans; /* scans of packs whose index was damaged */
	/* ids whose records may have been lost or damaged; packs_take_doubts()
	 * takes them */
	struct id_spans doubts;
	struct indexfile_cache *cache;
	/* A cache for lookups. Only the packs in `candidates`, newest first,
	 * can have an id within the range `window`. Most lookups are near the
	 * previous one, and so skip all other packs. */
	struct id_span window;
	struct pack **candidates;
	size_t candidate_count;
};

/* Takes over dir_fd. Returns NULL if out of memory. */
struct packset *packset_new(int dir_fd);
void packset_free(struct packset *set); /* may be NULL */

/* Adds an empty pack at the end of the list. Returns NULL if out of memory. */
struct pack *packset_append(struct packset *set, uint32_t number);
void packset_remove(struct packset *set, struct pack *pack);

/* packset_from() returns the first pack whose number is at least `number`.
 * packset_last() returns the newest pack. Both return NULL if there is no such
 * pack. */
struct pack *packset_from(const struct packset *set, uint32_t number);
struct pack *packset_last(const struct packset *set);

bool pack_is_durable(const struct pack *pack);

/* Opens the pack's file and sets pack->fd. It may close the file of another
 * pack, to limit the number of open files. Errors are logged. */
RFS_MUST_USE enum rfs_err packset_open(struct packset *set, struct pack *pack,
				       bool create);

/* Sets file_bytes, hole_bytes and is_padded from the file. IO (logged). */
RFS_MUST_USE enum rfs_err packset_measure(const struct packset *set,
					  struct pack *pack);

/* Loads the index of `pack`, which must be the last in the list. If it has no
 * usable index file, the pack itself is scanned. Errors: IO, NOMEM. */
RFS_MUST_USE enum rfs_err packset_load(struct packset *set, struct pack *pack);

/* Returns the pack, offset and length of the live record with this id, or all
 * zeros if there is none. */
struct pack_place packset_find(struct packset *set, uint64_t id);

/* Adds a new record of the last pack, which replaces all other records of its
 * id. Fails with NOMEM. */
RFS_MUST_USE enum rfs_err packset_add(struct packset *set,
				      const struct pack_place *place);

/* packset_delete() deletes all records of this id. packset_delete_older()
 * deletes only those in packs before the pack `number`. */
void packset_delete(struct packset *set, uint64_t id);
void packset_delete_older(struct packset *set, uint64_t id, uint32_t number);

/* Returns an unsorted array with the location of each live record of the pack;
 * its length is pack->live.records. The caller frees it. Returns NULL if out of
 * memory, or if the pack is unreadable. */
struct pack_place *packset_places(struct packset *set, struct pack *pack);

/* Replaces the pack's in-memory index by the index file that indexfile_write()
 * has written from `places`. Some of those records may have been deleted since.
 * Returns false if the pack keeps its present index. */
bool packset_use_file(struct packset *set, struct pack *pack,
		      const struct pack_place *places, uint32_t count);

#endif
