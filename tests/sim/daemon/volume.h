/* The disk of one storaged: a scratch directory, preferably in memory, beneath
 * the product's storaged/disk and LMDB.
 *
 * A sync only notes the length of its file. A power cut shortens each file to a
 * random length from there on, and brings deleted chunks back. A disk that
 * disappears and returns has the same effect. Other changes of directories are
 * durable at once; storaged/disk/powercut_test.c judges those.
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_VOLUME_H
#define RAFTFS_TESTS_SIM_DAEMON_VOLUME_H

#include "common/table.h"
#include "storaged/disk/bundle.h"
#include "tests/sim/daemon/chunk_cache.h"
#include "tests/sim/node.h"

#define VOLUME_CHUNK_DIR "bulk"

struct volume {
	char path[128];	       /* the node's data_dir */
	char chunk_dir[144];   /* inside `path`; empty if there is none */
	char chunks_path[160]; /* the directory of its chunk files */
	struct chunk_cache chunks;
	struct table synced; /* each file's synced length, by inode */
	int64_t slow_ns;     /* added to the mean time of jobs */
	/* Until then, less than storage.reserve is free. */
	int64_t low_until_ns;
	int64_t full_until_ns; /* until then, no file can grow */
	/* A smaller size that the disk reports, to test limits; 0 for the usual
	 * size. */
	uint64_t small_bytes;
	bool fails_sync; /* the next sync fails with EIO */
	bool had_errors; /* a call failed, or a record decayed */
	/* The applied log index when a full disk last blocked checkpoints.
	 * Chunks that were freed up to there may be deleted without a
	 * checkpoint (D17). */
	uint64_t blocked_index;
	/* True if storaged has stopped in order since its last start. */
	bool was_closed;
	/* When a pack was last compacted; 0 if none was. */
	int64_t compacted_ns;
	int64_t damaged_ns; /* see port_node_damaged_ns() */
};

/* Make the directory of a node, below one that is made for the seed. */
void volume_init(struct volume *volume, struct node *node);

/* Remove the directory of a seed whose process has ended. An empty path does
 * nothing. */
void volume_remove_scratch(const char *path);

/* Call these two only while the node's storaged is down. */
void volume_cut_power(struct volume *volume, struct world *world);
void volume_wipe(struct volume *volume, struct world *world);

/* Copy the volume to the directory `image`, or back from there. storaged must
 * be down. */
void volume_save(struct volume *volume, const char *image);
void volume_put_back(struct volume *volume, struct world *world,
		     const char *image);

/* As volume_put_back(), for the volume's subdirectory `name` alone. */
void volume_put_back_part(struct volume *volume, struct world *world,
			  const char *image, const char *name);

/* The node gets an empty, accepted disk for chunks; storaged is down. */
void volume_replace_chunk_dir(struct volume *volume, struct world *world);

/* Make an empty directory, in the place of an earlier one. */
void volume_make_chunk_dir(const char *path, bool is_accepted);

/* Change one byte of a pack, or damage a chunk file: in its head, in any block,
 * or by cutting it short or to nothing. Returns false if there is no such
 * file. */
bool volume_damage_chunk(struct volume *volume, struct world *world);

/* The functions below leave damaged_ns alone: their caller knows the chunk. */

/* Open the volume's chunks; storaged must not have them open. As at a start,
 * this syncs and names the chunks in blanks. Returns NULL if the disk is
 * empty. */
struct chunks *volume_open_chunks(struct volume *volume);

/* Open the file of a chunk to read and write. Returns -1 if there is no such
 * file. */
int volume_open_copy(const struct volume *volume, uint64_t id);

/* Returns the place of the chunk in a file from volume_open_copy(). */
struct bundle_slot volume_slot(int fd, uint64_t id);

/* Damage a chunk's file as volume_damage_chunk() does, or delete it. The file
 * must exist. */
void volume_damage_copy(struct volume *volume, struct world *world,
			uint64_t id);
void volume_delete_copy(struct volume *volume, uint64_t id);

/* Change one byte of a file, which may be open for reading only. Nothing
 * happens beyond its end. */
void volume_damage_byte(int fd, uint64_t offset);

/* Returns true if no power cut can take the bytes of this file before `end`. */
bool volume_is_durable(const struct volume *volume, int fd, uint64_t end);

#endif
