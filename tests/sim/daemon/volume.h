/* The simulated disk of one storaged: a scratch directory, preferably in
 * memory, which the product's storaged/disk and LMDB use.
 *
 * A sync only records the length of its file. A power cut shortens each file to
 * a random length that is at least the synced one, and brings deleted chunks
 * back. A disk that disappears and returns has the same effect. Other changes
 * of directories are durable at once; storaged/disk/powercut_test.c tests
 * those.
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_VOLUME_H
#define RAFTFS_TESTS_SIM_DAEMON_VOLUME_H

#include "common/table.h"
#include "storaged/disk/bundle.h"
#include "tests/sim/daemon/chunk_cache.h"
#include "tests/sim/node.h"

#define VOLUME_CHUNK_DIR "bulk"

struct volume {
	char path[128]; /* the node's data_dir */
	/* The directory that stands for a second disk. It is inside `path`, and
	 * empty if there is no such disk. */
	char chunk_dir[144];
	char chunks_path[160]; /* the directory of its chunk files */
	struct chunk_cache chunks;
	struct table synced; /* each file's synced length, by inode */
	/* Added to the mean duration of disk jobs, to simulate a slow disk. */
	int64_t slow_ns;
	/* Until this true time, the disk reports less free space than
	 * storage.reserve. */
	int64_t low_until_ns;
	int64_t full_until_ns; /* until then, no file can grow */
	/* The size and the free space that the disk reports instead of the
	 * usual figures; 0 for those. */
	uint64_t small_bytes, free_bytes;
	/* True if the disk has ever reported other figures than the usual. */
	bool was_short;
	bool fails_sync; /* the next sync fails with EIO */
	/* True if a disk call has failed, or a stored record was damaged. */
	bool had_errors;
	/* The applied log index when a full disk last blocked checkpoints.
	 * Chunks that were freed up to there may be deleted without a
	 * checkpoint (D17). */
	uint64_t blocked_index;
	/* True if storaged has stopped in order since its last start. */
	bool was_closed;
	/* When a pack (a file of many small chunks) was last compacted; 0 if
	 * none was. */
	int64_t compacted_ns;
	/* The true time at which the disk was last wiped or had a chunk
	 * damaged; 0 if that never happened. */
	int64_t damaged_ns;
};

/* Makes the node's directory, inside the scratch directory of this seed. */
void volume_init(struct volume *volume, struct node *node);

/* Remove the directory of a seed whose process has ended. An empty path does
 * nothing. */
void volume_remove_scratch(const char *path);

/* volume_cut_power() loses the unsynced data, and volume_wipe() loses all data.
 * Call them only while the node's storaged is down. */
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

/* Replaces the node's second disk with an empty one that the operator has
 * accepted for use. storaged must be down. */
void volume_replace_chunk_dir(struct volume *volume, struct world *world);

/* Makes an empty directory for a second disk, replacing an earlier one. With
 * is_accepted, it is marked as accepted by the operator. */
void volume_make_chunk_dir(const char *path, bool is_accepted);

/* Damages stored file data. It changes one byte of a pack (a file of many small
 * chunks), or damages a chunk file: in its header, in any block, or by
 * truncating it. Returns false if there is no such file. */
bool volume_damage_chunk(struct volume *volume, struct world *world);

/* The functions below do not set damaged_ns, because their caller keeps track
 * of which chunk it damages. */

/* Opens the volume's chunks; storaged must not have them open. Some chunks may
 * still lie in files that were created in advance and have no name yet
 * ("blanks"). These files are synced and named, as when storaged starts.
 * Returns NULL if the disk is empty. */
struct chunks *volume_open_chunks(struct volume *volume);

/* Open the file of a chunk to read and write. Returns -1 if there is no such
 * file. */
int volume_open_copy(const struct volume *volume, uint64_t id);

/* Returns where the chunk lies in a file from volume_open_copy(), which may
 * hold many chunks. */
struct bundle_slot volume_slot(int fd, uint64_t id);

/* Damage a chunk's file as volume_damage_chunk() does, or delete it. The file
 * must exist. */
void volume_damage_copy(struct volume *volume, struct world *world,
			uint64_t id);
void volume_delete_copy(struct volume *volume, uint64_t id);

/* Change one byte of a file, which may be open for reading only. Nothing
 * happens beyond its end. */
void volume_damage_byte(int fd, uint64_t offset);

/* Returns true if the bytes of this file before the offset `end` are synced, so
 * that no power cut can lose them. */
bool volume_is_durable(const struct volume *volume, int fd, uint64_t end);

#endif
