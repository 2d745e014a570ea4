/* Copies of the changes that programs have an answer for and the cluster may
 * lack: cached writes, and the outbox (rule P3, MOUNT.md).
 *
 * They lie in the shared state, each with a checksum, so the next process can
 * send them. Each belongs to a list. Its owner keeps the list's count in the
 * shared state too, which shows the next process whether a copy is missing.
 *
 * Thread-safe, but one thread at a time uses a list and its changes.
 */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_SAVED_CHANGES_H
#define RAFTFS_CLIENT_MOUNT_BASE_SAVED_CHANGES_H

#include "client/mount/base/mountstate.h"
#include "common/bytes.h"

/* The id of the outbox's list. That of a file's list is its inode number. */
#define SAVED_CHANGES_OUTBOX 0u

#define SAVED_CHANGES_DATA_BYTES_MAX (1024u * 1024)

struct saved_changes_list {
	uint64_t id;
	struct checked_word *count; /* set to 0 before the first change */
};

struct saved_changes_new {
	struct bytes
		head; /* the owner's; at most MOUNTSTATE_CHANGE_HEAD_BYTES */
	struct bytes data;
	uint64_t fence;

	/* The change completes this request, which must not happen again after
	 * a crash. NULL: it completes none. */
	struct saved_call *request; /* as in struct request_info */
	uint64_t ino; /* the subject, for the reply to that request */
};

/* Between these two, a thread returns memory that is no longer used. */
void saved_changes_start(void);
void saved_changes_stop(void);

/* False: a change may find no room. Wait until others have been dropped. */
bool saved_changes_have_room(void);

/* NULL: there is no room. */
struct mountstate_change *
saved_changes_add(struct saved_changes_list list,
		  const struct saved_changes_new *change);
void saved_changes_drop(struct saved_changes_list list,
			struct mountstate_change *change);
struct bytes saved_changes_data(const struct mountstate_change *change);

bool saved_changes_exist(void);

/* --- the last contact before the saved changes (P8) --- */

/* An answer shows that the cluster's file time has reached this value. It
 * counts only for changes that begin later. is_present: the value is the time
 * of the answer, so it replaces a later one from before a step of the date. */
void saved_changes_hear(int64_t file_ns, bool is_present);

/* The cluster has taken a delegated change with this time. */
void saved_changes_confirm(int64_t file_ns);

/* A change that the mount may have missed has a later ctime. 0: not known. */
int64_t saved_changes_contact_ns(void);

/* --- when nothing can be sent any more (P8) --- */

/* From the stop of the mount on, or from this call on, a dropped change only
 * leaves its list. It stays for file/unsent.h, also in later processes. */
void saved_changes_keep(void);
bool saved_changes_are_kept(void);

/* On a stopped mount: keeps pages of a mapping. The change's head is the
 * offset, and zeros behind it. */
void saved_changes_keep_pages(uint64_t ino, uint64_t offset, struct bytes data);

/* Only while changes are kept: all of them, oldest first. They stay valid. The
 * caller frees the array. */
size_t saved_changes_list_all(struct mountstate_change ***changes);

/* --- in the next process --- */

/* After requests_resume(). It drops the changes that are damaged. A hand-over
 * leaves none that count, except those that a stopped mount keeps. */
void saved_changes_resume(bool has_crashed);

/* Gives the changes of a list, oldest first, linked as by common/list.h, and
 * sets its count. False: a change or the count is damaged, or release 0.10 has
 * left no count; all changes are dropped. */
RFS_MUST_USE bool saved_changes_take(struct saved_changes_list list,
				     struct mountstate_change **changes);

/* Drops the lists that nobody has taken. Returns how many remain to be sent. */
size_t saved_changes_end_resume(void);

#endif
