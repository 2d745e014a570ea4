/* Tells when a remote client was admitted. In the default window and in
 * watches, the client sees nothing from before that (STORAGE.md, X10, X11).
 *
 * An admission is a log index. The client sees the tree as it was after that
 * entry, and all later trees and changes. The index comes from one of these:
 *
 *  - A client that has joined has it in the rights of its record. A rekey
 *    passes the rights on, and so keeps the admission.
 *  - If the rights lack it, the entry that made the record counts.
 *  - A section of raftfs.conf has no record. Each node notes in the file
 *    ADMITTED_FILE when it first had the section. Another name, directory or
 *    squashing makes it a new section; another key does not.
 *
 * A note that is lost is made again, so a failure only hides more of the past.
 */
#ifndef RAFTFS_STORAGED_AUTH_ADMITTED_H
#define RAFTFS_STORAGED_AUTH_ADMITTED_H

#include "storaged/auth/roll.h"
#include "storaged/runtime.h"

#define ADMITTED_FILE "admitted"

struct admitted;
struct read_barrier;

/* Loads the notes. The arguments are borrowed. Returns NULL if out of memory.
 */
struct admitted *admitted_new(const struct runtime *rt, const struct roll *roll,
			      struct read_barrier *read_barrier);
/* Call it after read_barrier_stop(). Accepts NULL. */
void admitted_free(struct admitted *admitted);

/* Call it when the roll has changed. It drops the notes of sections that are
 * gone, and notes new sections as soon as the state is fresh. It may block to
 * write the file. */
void admitted_follow(struct admitted *admitted);

/* Returns the admission of a client, or UINT64_MAX if there is no such client.
 * kv must be behind the read barrier, because a section that has no note is
 * admitted now. Moves the cursor of kv. */
uint64_t admitted_index(struct admitted *admitted, struct kv *kv,
			const char *name);

#endif
