/* Decides when a file's delegation is taken, trusted and returned. */
#include "client/mount/core/file_deleg.h"

#include <sys/param.h>

#include "common/check.h"
#include "storaged/core/session/leases.h"

#define PAUSE_MIN_NS (50 * NS_PER_MS)

static struct file_deleg_file *find(struct file_deleg *deleg, uint64_t ino)
{
	for (size_t i = 0; i < deleg->count; i++)
		if (deleg->files[i].ino == ino)
			return &deleg->files[i];
	return NULL;
}

/* Returns the file's record, which is added if necessary; NULL if the table is
 * full. */
static struct file_deleg_file *find_or_add(struct file_deleg *deleg,
					   uint64_t ino)
{
	struct file_deleg_file *file = find(deleg, ino);

	if (file != NULL || deleg->count == FILE_DELEG_FILES_MAX)
		return file;
	file = &deleg->files[deleg->count++];
	*file = (struct file_deleg_file){
		.ino = ino,
		.state = FILE_DELEG_PAUSED,
		.pause = {.min_ns = PAUSE_MIN_NS,
			  .max_ns = FILE_DELEG_PAUSE_NS},
	};
	return file;
}

/* After a recall, the mount pauses before it requests that file's delegation
 * again. This function frees the record of each file whose pause ended more
 * than FILE_DELEG_PAUSE_NS ago. The record is kept that long so that the file's
 * next pause can be longer than the last. */
static void forget_paused(struct file_deleg *deleg, int64_t now_ns)
{
	for (size_t i = deleg->count; i-- > 0;)
		if (deleg->files[i].state == FILE_DELEG_PAUSED &&
		    now_ns - deleg->files[i].until_ns > FILE_DELEG_PAUSE_NS)
			deleg->files[i] = deleg->files[--deleg->count];
}

static void begin_pause(struct file_deleg_file *file, int64_t now_ns)
{
	file->state = FILE_DELEG_PAUSED;
	file->until_ns = now_ns;
	if (file->is_contended)
		file->until_ns +=
			recall_pause_ns(&file->pause, now_ns - file->taken_ns);
	file->is_contended = false;
}

/* --- taking and trusting --- */

enum file_deleg_step file_deleg_look(struct file_deleg *deleg, uint64_t ino,
				     int64_t now_ns)
{
	struct file_deleg_file *file = find(deleg, ino);

	if (file != NULL && file->state == FILE_DELEG_HELD) {
		file->used_ns = now_ns;
		/* Confirm early, so that the delegation is still valid when
		 * this read ends. */
		return file->until_ns - now_ns < LEASES_MARGIN_NS
			       ? FILE_DELEG_CONFIRM
			       : FILE_DELEG_SHOW;
	}
	if (deleg->returns_all || now_ns < deleg->not_before_ns)
		return FILE_DELEG_COMMIT;
	forget_paused(deleg, now_ns);
	file = find_or_add(deleg, ino);
	if (file == NULL || file->state != FILE_DELEG_PAUSED ||
	    now_ns < file->until_ns)
		return FILE_DELEG_COMMIT;
	file->state = FILE_DELEG_TAKING;
	file->taken_ns = file->used_ns = now_ns;
	return FILE_DELEG_TAKE;
}

void file_deleg_taken(struct file_deleg *deleg, uint64_t ino, int64_t began_ns,
		      enum rfs_err err, const DistributedFs__FileReply *reply)
{
	struct file_deleg_file *file = find(deleg, ino);

	CHECK(file != NULL && file->state == FILE_DELEG_TAKING);
	if (err == RFS_ERR_OK && reply->attr != NULL && !file->is_contended &&
	    !deleg->returns_all) {
		file->state = FILE_DELEG_HELD;
		file->version = reply->attr->version;
		file->until_ns = began_ns + LEASES_TIMEOUT_NS;
		return;
	}
	file->is_contended = true;
	if (err == RFS_ERR_NOTSUP)
		deleg->not_before_ns = began_ns + FILE_DELEG_REST_NS;
	if (err == RFS_ERR_OK || err == RFS_ERR_UNKNOWN)
		file->state = FILE_DELEG_RETURNING;
	else
		begin_pause(file, began_ns);
}

/* Once the cluster has recalled any file, it revokes all file delegations of
 * the session after a timeout. So this file's delegation is extended only if
 * the reply shows no recall at all. */
void file_deleg_confirmed(struct file_deleg *deleg, uint64_t ino,
			  int64_t began_ns, enum rfs_err err,
			  const DistributedFs__FileReply *reply)
{
	struct file_deleg_file *file = find(deleg, ino);

	if (err != RFS_ERR_OK || file == NULL || file->state != FILE_DELEG_HELD)
		return;
	if (reply->value == 0)
		file_deleg_recall(deleg, ino);
	else if (!reply->lease_recalled)
		file->until_ns =
			MAX(file->until_ns, began_ns + LEASES_TIMEOUT_NS);
}

bool file_deleg_holds(struct file_deleg *deleg, uint64_t ino, int64_t now_ns,
		      uint64_t *version)
{
	const struct file_deleg_file *file = find(deleg, ino);

	if (file == NULL || file->state != FILE_DELEG_HELD ||
	    now_ns >= file->until_ns)
		return false;
	*version = file->version;
	return true;
}

/* --- returning --- */

static bool has_state(const struct file_deleg *deleg,
		      enum file_deleg_state state)
{
	for (size_t i = 0; i < deleg->count; i++)
		if (deleg->files[i].state == state)
			return true;
	return false;
}

bool file_deleg_listens(const struct file_deleg *deleg)
{
	return deleg->returns_all || has_state(deleg, FILE_DELEG_HELD) ||
	       has_state(deleg, FILE_DELEG_RETURNING);
}

/* Marks the file's delegation to be returned. A return must not overtake the
 * request for the delegation. So for a file in state TAKING, file_deleg_taken()
 * begins the return later. */
static void recall_file(struct file_deleg_file *file)
{
	file->is_contended = true;
	if (file->state != FILE_DELEG_TAKING)
		file->state = FILE_DELEG_RETURNING;
}

void file_deleg_recall(struct file_deleg *deleg, uint64_t ino)
{
	struct file_deleg_file *file =
		ino != 0 ? find_or_add(deleg, ino) : NULL;

	if (file != NULL) {
		recall_file(file);
		return;
	}
	deleg->returns_all = true;
	for (size_t i = 0; i < deleg->count; i++)
		if (deleg->files[i].state != FILE_DELEG_PAUSED)
			recall_file(&deleg->files[i]);
}

bool file_deleg_next_return(struct file_deleg *deleg, int64_t now_ns,
			    struct file_deleg_return *next)
{
	next->count = 0;
	next->ends = deleg->returns_all && !has_state(deleg, FILE_DELEG_TAKING);
	for (size_t i = 0; i < deleg->count; i++) {
		struct file_deleg_file *file = &deleg->files[i];

		if (file->state == FILE_DELEG_HELD &&
		    now_ns - file->used_ns >= FILE_DELEG_IDLE_NS)
			file->state = FILE_DELEG_RETURNING;
		if (file->state == FILE_DELEG_RETURNING)
			next->inos[next->count++] = file->ino;
	}
	return next->count > 0 || next->ends;
}

/* If returning the delegations has failed, the mount does not try again. The
 * cluster revokes them itself, some time after it first recalls one. */
void file_deleg_returned(struct file_deleg *deleg,
			 const struct file_deleg_return *sent, enum rfs_err err,
			 int64_t now_ns)
{
	for (size_t i = 0; i < sent->count; i++) {
		struct file_deleg_file *file = find(deleg, sent->inos[i]);

		CHECK(file != NULL && file->state == FILE_DELEG_RETURNING);
		begin_pause(file, now_ns);
	}
	if (sent->ends) {
		deleg->returns_all = false;
		deleg->not_before_ns =
			MAX(deleg->not_before_ns, now_ns + FILE_DELEG_PAUSE_NS);
	}
	if (err != RFS_ERR_OK)
		deleg->not_before_ns = now_ns + FILE_DELEG_REST_NS;
}
