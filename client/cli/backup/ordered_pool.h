/* Work done by several threads at once, handed over in the order it was given:
 * many files are read together, and written one after the other.
 *
 *	one thread gives -> `threads` threads run -> one thread takes
 *
 * At most `room` jobs are between giving and taking, which bounds memory.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_ORDERED_POOL_H
#define RAFTFS_CLIENT_CLI_BACKUP_ORDERED_POOL_H

#include <stdbool.h>

struct inorder;

/* NULL: no memory or threads. */
struct inorder *inorder_new(unsigned int threads, unsigned int room,
			    void (*run)(void *ctx, void *job), void *ctx);

/* Waits while there is no room. False: inorder_stop() was called; the job stays
 * the caller's. */
bool inorder_give(struct inorder *inorder, void *job);

/* Nothing more will be given. */
void inorder_end(struct inorder *inorder);

/* The next job, once it has run. NULL: all were taken, and the end was told. */
void *inorder_take(struct inorder *inorder);

/* Turn the giver away; what was given can still be taken. */
void inorder_stop(struct inorder *inorder);

/* After the last was taken. NULL is fine. */
void inorder_free(struct inorder *inorder);

#endif
