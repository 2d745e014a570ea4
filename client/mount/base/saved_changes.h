/* Copies of the changes that were acknowledged to programs, but that the
 * cluster may lack: cached writes, and the outbox of changes made under a
 * directory delegation (rule P3, MOUNT.md).
 *
 * They lie in the shared state, each with a checksum, so the next process can
 * send them. Each copy belongs to a list. The list's owner keeps the list's
 * count in the shared state too, which shows the next process whether a copy is
 * missing.
 *
 * Thread-safe, but one thread at a time uses a list and its changes.
 */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_SAVED_CHANGES_H
#define RAFTFS_CLIENT_MOUNT_BASE_SAVED_CHANGES_H

#include "client/mount/base/mountstate.h"
#include "common/bytes.h"

/* The id of the list of changes made under a directory delegation (the outbox).
 * The list of a file's cached writes has the file's inode number as its id. */
#define SAVED_CHANGES_OUTBOX 0u

#define SAVED_CHANGES_DATA_BYTES_MAX (1024u * 1024)

struct saved_changes_list {
	uint64_t id;
	/* The number of changes in the list. The owner sets it to 0 before it
	 * adds the first change. */
	struct checked_word *count;
};

struct saved_changes_new {
	/* A header whose format the list's owner defines; at most
	 * MOUNTSTATE_CHANGE_HEAD_BYTES. */
	struct bytes head;
	struct bytes data;
	uint64_t fence;

	/* The FUSE request that this change completes, and that must therefore
	 * not be executed again after a crash; NULL if there is none. */
	struct saved_call *request; /* from request_info.saved */
	uint64_t ino; /* the inode that the reply to `request` describes */
};

/* Start and stop a thread that returns unused memory of the copies to the
 * kernel. */
void saved_changes_start(void);
void saved_changes_stop(void);

/* Returns true if there is room for further changes. After false,
 * saved_changes_add() may fail, and the caller should wait until other changes
 * have been dropped. */
bool saved_changes_have_room(void);

/* Saves a copy of the change, and returns that copy; NULL if there is no room.
 */
struct mountstate_change *
saved_changes_add(struct saved_changes_list list,
		  const struct saved_changes_new *change);
void saved_changes_drop(struct saved_changes_list list,
			struct mountstate_change *change);
struct bytes saved_changes_data(const struct mountstate_change *change);

bool saved_changes_exist(void);

/* --- the last contact with the cluster before the saved changes (P8) --- */

/* Call it when an answer shows that the cluster's clock for file timestamps has
 * reached at least file_ns. The module keeps the highest such time. When the
 * first unsent change is saved, that time becomes the result of
 * saved_changes_contact_ns().
 *
 * is_present says that file_ns is the time of the answer itself. If the kept
 * time is then more than a second higher, the cluster's date was set back.
 * file_ns then replaces the kept time.
 */
void saved_changes_hear(int64_t file_ns, bool is_present);

/* Records that the cluster has committed a change that this mount made under a
 * delegation. file_ns is the timestamp of that change. The time of the last
 * contact with the cluster is raised to file_ns. */
void saved_changes_confirm(int64_t file_ns);

/* Returns the file time of the last contact with the cluster; 0 if unknown. Any
 * change by another client that the mount may have missed has a later ctime. */
int64_t saved_changes_contact_ns(void);

/* --- when nothing can be sent any more (P8) --- */

/* After this call, or once the mount has stopped, saved_changes_drop() only
 * takes a change out of its list. The copy stays, also in later processes, so
 * that file/unsent.h can save it to a local directory. */
void saved_changes_keep(void);
bool saved_changes_are_kept(void);

/* Saves dirty pages of a memory mapping as a change, when the mount has stopped
 * and cannot send them. The `head` of that change is the file offset, padded
 * with zeros. */
void saved_changes_keep_pages(uint64_t ino, uint64_t offset, struct bytes data);

/* Sets *changes to an array of all changes, oldest first, and returns their
 * number. Call it only if saved_changes_are_kept(). The changes stay valid; the
 * caller frees the array. */
size_t saved_changes_list_all(struct mountstate_change ***changes);

/* --- in the next process --- */

/* Loads the changes that the previous process has left, and drops damaged ones.
 * Call it after requests_resume(). If that process did not crash, it has left
 * no change to send. A stopped mount may still have the copies that it could
 * not send (saved_changes_keep()); these stay. */
void saved_changes_resume(bool has_crashed);

/* Sets *changes to the changes of a list, oldest first and linked as by
 * common/list.h, and sets the list's count. Returns false, and drops all
 * changes of the list, if a change or the count is damaged. */
RFS_MUST_USE bool saved_changes_take(struct saved_changes_list list,
				     struct mountstate_change **changes);

/* Drops the changes of each list for which saved_changes_take() was not called.
 * Returns the number of changes that remain to be sent. */
size_t saved_changes_end_resume(void);

#endif
