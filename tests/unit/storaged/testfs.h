/* A simulated host for tests of the storaged core. It makes log entries of
 * commands, applies each to two independent states, and keeps the chunks. After
 * each entry it checks the invariants of the core, and that both states agree.
 *
 * Every function fails the running test if an invariant is broken. It is
 * single-threaded.
 */
#ifndef RAFTFS_TESTS_UNIT_STORAGED_TESTFS_H
#define RAFTFS_TESTS_UNIT_STORAGED_TESTFS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "storaged/core/query.h"
#include "storaged/core/machine.h"
#include "tests/unit/storaged/memkv.h"

struct testfs_chunk {
	uint64_t chunk;
	uint8_t *data; /* NULL if the chunk was freed */
	size_t bytes;
};

struct testfs {
	struct memkv *memkv[2];
	struct machine *machine[2];
	uint64_t index; /* log index of the last entry */
	int64_t ts_ns;
	uint64_t session;
	uint64_t seq; /* the last sequence number that was used */
	uint64_t grant_next, grant_end; /* the range of unused chunk ids */
	struct testfs_chunk *chunks;
	size_t chunk_count;
	size_t chunk_capacity;
	/* The remaining fields describe the last entry that was applied. */
	struct machine_result result;
	size_t freed_count;
	uint64_t changed[MACHINE_CHANGED_MAX];
	size_t changed_count;
	/* The entry's effects. They point into the encoded entry. */
	struct machine_effects effects;
	size_t writes; /* number of puts and deletes */
	size_t operations;
};

/* Returns a new file system. Its log has one entry, which has opened a session.
 */
struct testfs *testfs_new(void);

/* Checks all invariants once more, and frees fs. */
void testfs_free(struct testfs *fs);

/* cmocka setup and teardown; *state is the testfs. */
int testfs_setup(void **state);
int testfs_teardown(void **state);

/* Applies the command as the next entry. If it needs a sequence number and has
 * none, it gets the session's next one. The answer is in fs->result, and its
 * err is returned. */
enum rfs_err testfs_apply(struct testfs *fs, struct command *command);

/* Applies an entry that changes the members. */
void testfs_change_members(struct testfs *fs);

/* Applies an encoded command as the next entry. */
enum rfs_err testfs_apply_image(struct testfs *fs, const void *image,
				size_t bytes);

/* Shorthands for commands. They take inode numbers, and names as C strings. */
struct bytes testfs_text(const char *text);
enum rfs_err testfs_make(struct testfs *fs, enum command_op op,
			 uint64_t parent, const char *name, uint32_t mode,
			 uint64_t *ino);
enum rfs_err testfs_remove(struct testfs *fs, enum command_op op,
			   uint64_t parent, const char *name);
enum rfs_err testfs_rename(struct testfs *fs, uint64_t from_dir,
			   const char *from, uint64_t to_dir, const char *to,
			   uint32_t flags);
enum rfs_err testfs_link(struct testfs *fs, uint64_t parent, const char *name,
			 uint64_t ino);
enum rfs_err testfs_symlink(struct testfs *fs, uint64_t parent,
			    const char *name, const char *target);
enum rfs_err testfs_write(struct testfs *fs, uint64_t ino, uint64_t offset,
			  const void *data, size_t bytes);
enum rfs_err testfs_append(struct testfs *fs, uint64_t ino, const void *data,
			   size_t bytes);
enum rfs_err testfs_truncate(struct testfs *fs, uint64_t ino, uint64_t size);
enum rfs_err testfs_open(struct testfs *fs, uint64_t ino);
enum rfs_err testfs_release(struct testfs *fs, uint64_t ino);

/* Saves the data as chunks of at most chunk_bytes each, and lists them in
 * command->pieces. If no chunk ids are left, it first applies an entry that
 * reserves more. */
void testfs_pieces(struct testfs *fs, struct command *command,
		   const void *data, size_t bytes, size_t chunk_bytes);

void testfs_sha256(const void *data, size_t bytes,
		   uint8_t hash[COMMAND_HASH_BYTES]);

/* These read the first of the two independent states that a testfs keeps.
 * testfs_read() verifies the chunks, and returns the number of bytes read. */
enum rfs_err testfs_getattr(struct testfs *fs, uint64_t ino,
			    struct inode *attr);
enum rfs_err testfs_lookup(struct testfs *fs, uint64_t parent,
			   const char *name, struct inode *attr);
size_t testfs_read(struct testfs *fs, uint64_t ino, uint64_t offset,
		   void *data, size_t bytes);
struct query_state testfs_state(struct testfs *fs);
bool testfs_holds(const struct testfs *fs, uint64_t chunk);

/* Begin and end a read transaction on the first of the two states. */
struct kv testfs_begin_read(struct testfs *fs);
void testfs_end_read(struct testfs *fs);

/* Checks everything that must hold between entries: names, link counts, sizes,
 * extents, reference counts and totals. The chunks that are kept must be
 * exactly those that the state names, and both states must be equal byte for
 * byte. */
void testfs_check(struct testfs *fs);

#endif
