/* For tests: storaged's state in a temporary directory, to which commands are
 * applied as if they came from the log. */
#ifndef RAFTFS_TESTS_UNIT_STORAGED_STATEDIR_H
#define RAFTFS_TESTS_UNIT_STORAGED_STATEDIR_H

#include "storaged/disk/packs.h"
#include "storaged/disk/snapshot.h"
#include "storaged/disk/state.h"
#include "tests/unit/storaged/scratch.h"

struct statedir {
	char dir[64];
	struct packs *packs;
	struct snapshots *snapshots;
	struct state *state;
	uint64_t index; /* log index of the last entry */
	uint64_t session;
	uint64_t seq;
	struct machine_result result; /* the last result that was reported */
	uint32_t results;
	uint64_t freed[16];
	uint32_t freed_count;
	uint64_t applied; /* the last applied index that was reported */
	/* How often the state has reported that it is still busy with a long
	 * batch of log entries. */
	uint32_t busy;
	uint32_t undone;
};

/* cmocka setup and teardown: an empty state with a session open. */
int statedir_setup(void **state);
int statedir_teardown(void **state);

/* Opens the packs, the checkpoints and the state. statedir_close() closes
 * them. */
void statedir_open(struct statedir *d);
/* Like statedir_open(), but returns the error if the state cannot be opened;
 * d->state is then NULL. */
enum rfs_err statedir_try_open(struct statedir *d);
void statedir_close(struct statedir *d, bool clean);
/* Closes everything, and removes the LMDB environment, so that only the
 * checkpoint is left. */
void statedir_lose(struct statedir *d);

/* Applies the command as the next entry, without committing the transaction. It
 * sets the session and the next sequence number if the op needs them. */
enum rfs_err statedir_apply(struct statedir *d, struct command *command);
/* Like statedir_apply(), but also commits. Returns the command's own result. */
enum rfs_err statedir_do(struct statedir *d, struct command *command);

/* Writes a whole copy of the committed state, by snapshots_copy(). */
enum rfs_err statedir_copy(struct statedir *d, struct snapshot_meta *meta);

/* Both save the state in the same way as the daemon. The first makes a
 * checkpoint, which may hold only changes. The second makes a base, a whole
 * copy of the state. */
void statedir_checkpoint(struct statedir *d);
void statedir_base(struct statedir *d, struct snapshot_meta *meta);

void statedir_mkdir(struct statedir *d, const char *name);
void statedir_put(struct statedir *d, const char *name, const void *data,
		  size_t bytes);
bool statedir_has(struct statedir *d, const char *name);

#endif
