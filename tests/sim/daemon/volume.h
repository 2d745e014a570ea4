/* The disk of one storaged: a scratch directory, preferably in memory, beneath
 * the product's storaged/store and LMDB.
 *
 * A sync only notes the length of its file. A power cut shortens each file to a
 * random length from there on, and brings deleted chunks back. So does a disk
 * that drops and returns. Other changes of directories are durable at once;
 * storaged/store/powercut_test.c judges those.
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_VOLUME_H
#define RAFTFS_TESTS_SIM_DAEMON_VOLUME_H

#include "common/table.h"
#include "storaged/store/bundle.h"
#include "tests/sim/daemon/chunk_cache.h"
#include "tests/sim/node.h"

#define VOLUME_CHUNK_DIR "bulk"

struct volume {
	char path[128];	       /* the node's data_dir */
	char chunk_dir[144];   /* inside it; "": the node has none */
	char chunks_path[160]; /* of its chunk store */
	struct chunk_cache chunks;
	struct table synced;   /* lengths of files, by inode */
	int64_t slow_ns;       /* added to the mean time of jobs */
	int64_t low_until_ns;  /* less than storage.reserve is free */
	int64_t full_until_ns; /* no file can grow */
	uint64_t small_bytes;  /* its reported size, for limits; 0: the usual */
	bool fails_sync;       /* the next one, with EIO */
	bool had_errors;       /* a call failed, or a record decayed */
	/* Applied when a full disk last blocked checkpoints (D17). */
	uint64_t blocked_index;
	bool was_closed;      /* in order, since the last start */
	int64_t compacted_ns; /* when a pack last was; 0: never */
	int64_t damaged_ns;   /* see port_node_damaged_ns() */
};

/* Make the directory of a node, below one that is made for the seed. */
void volume_init(struct volume *volume, struct node *node);

/* Remove the directory of a seed whose process has ended; "" is none. */
void volume_remove_scratch(const char *path);

/* These two only while its storaged is down. */
void volume_cut_power(struct volume *volume, struct world *world);
void volume_wipe(struct volume *volume, struct world *world);

/* Copy it to the directory `image`, or back from there; storaged is down. */
void volume_save(struct volume *volume, const char *image);
void volume_put_back(struct volume *volume, struct world *world,
		     const char *image);

/* The same for one of its directories. */
void volume_put_back_part(struct volume *volume, struct world *world,
			  const char *image, const char *name);

/* The node gets an empty, accepted disk for chunks; storaged is down. */
void volume_replace_chunk_dir(struct volume *volume, struct world *world);

/* Make an empty directory, in the place of an earlier one. */
void volume_make_chunk_dir(const char *path, bool is_accepted);

/* Change one byte of a pack, or damage a chunk file: in its head, in any block,
 * or by cutting it short or to nothing. False: there is no such file. */
bool volume_damage_chunk(struct volume *volume, struct world *world);

/* The functions below leave damaged_ns alone: their caller knows the chunk. */

/* Open its chunk store, which storaged must not have open. As at a start, that
 * syncs and names the chunks in blanks. NULL: the disk is empty. */
struct chunks *volume_open_chunks(struct volume *volume);

/* Open the file of a chunk to read and write. -1: there is none. */
int volume_open_copy(const struct volume *volume, uint64_t id);

/* The place of the chunk in that file. */
struct bundle_slot volume_slot(int fd, uint64_t id);

/* Damage that file in one of those ways, or delete it. It must exist. */
void volume_damage_copy(struct volume *volume, struct world *world,
			uint64_t id);
void volume_delete_copy(struct volume *volume, uint64_t id);

/* Change one byte of a file, which may be open for reading only. Nothing
 * happens beyond its end. */
void volume_damage_byte(int fd, uint64_t offset);

/* No power cut takes the bytes of this file before `end`. */
bool volume_is_durable(const struct volume *volume, int fd, uint64_t end);

#endif
