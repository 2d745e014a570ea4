/* A state on disk for tests, fed with commands as the log would. */
#ifndef RAFTFS_TESTS_UNIT_STORAGED_STATEDIR_H
#define RAFTFS_TESTS_UNIT_STORAGED_STATEDIR_H

#include "storaged/store/packs.h"
#include "storaged/store/snapshot.h"
#include "storaged/store/state.h"
#include "tests/unit/storaged/scratch.h"

struct statedir {
	char dir[64];
	struct packs *packs;
	struct snapshots *snapshots;
	struct state *state;
	uint64_t index; /* of the last entry given */
	uint64_t session;
	uint64_t seq;
	struct machine_result result; /* the last one reported */
	uint32_t results;
	uint64_t freed[16];
	uint32_t freed_count;
	uint64_t applied; /* last reported */
	uint32_t busy; /* reports that a batch takes long */
	uint32_t undone;
};

/* cmocka setup and teardown: an empty state with a session open. */
int statedir_setup(void **state);
int statedir_teardown(void **state);

/* Open and close everything that is open on disk. */
void statedir_open(struct statedir *d);
/* The same, but the state may refuse; then d->state is NULL. */
enum rfs_err statedir_try_open(struct statedir *d);
void statedir_close(struct statedir *d, bool clean);
/* Close it, and remove the environment: only the checkpoint is left. */
void statedir_lose(struct statedir *d);

/* The next entry; in a session and under the next seq where the op wants it.
 * Not committed. */
enum rfs_err statedir_apply(struct statedir *d, struct command *command);
/* The same, committed; returns the command's own answer. */
enum rfs_err statedir_do(struct statedir *d, struct command *command);

/* As snapshots_copy() of the committed state. */
enum rfs_err statedir_copy(struct statedir *d, struct snapshot_meta *meta);

/* A checkpoint, or a base, as the daemon makes it. */
void statedir_checkpoint(struct statedir *d);
void statedir_base(struct statedir *d, struct snapshot_meta *meta);

void statedir_mkdir(struct statedir *d, const char *name);
void statedir_put(struct statedir *d, const char *name, const void *data,
		  size_t bytes);
bool statedir_has(struct statedir *d, const char *name);

#endif
