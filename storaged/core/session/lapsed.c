/* Stores lapsed delegations: those that a mount has lost, but whose changes it
 * may still send late. Also records which other sessions have changed their
 * inodes since. */
#include "storaged/core/session/lapsed.h"

#include <string.h>
#include <sys/param.h>

#include "storaged/core/command_fields.h"
#include "storaged/core/op_table.h"
#include "storaged/core/record/dirent.h"
#include "storaged/core/record/keys.h"
#include "storaged/core/session/session_record.h"

/* Size of the fixed part of a stored struct lapsed. One more byte follows if
 * is_whole is set. */
#define LAPSED_BYTES (28u + COMMAND_LABEL_MAX)
/* Size of `guardian` and admits_removals, which follow if `guardian` is not 0.
 */
#define GUARD_BYTES 9u
/* Size of began_file_ns, which is stored last, and only if it is not 0. */
#define BEGAN_BYTES 8u
#define ANY_INODE   0u
/* A lapsed delegation with is_whole does not record other sessions' changes per
 * inode. It uses two pseudo inode numbers instead. EXCUSED records the changes
 * that were allowed not to wait for the delegation. ANY_INODE records all other
 * changes. */
#define EXCUSED		 1u
#define SEVERAL_SESSIONS UINT64_MAX

/* A new snapshot reports each lost delegation whose unsent changes it may lack.
 * If the cluster would refuse those changes anyway, the delegation is reported
 * only for this long after its loss. */
#define SPOILED_TOLD_NS (3600 * NS_PER_SEC)

/* --- records --- */

void lapsed_save(struct apply *a, const struct lapsed *lapsed)
{
	uint8_t image[LAPSED_BYTES + 1 + GUARD_BYTES + BEGAN_BYTES];
	struct key key;
	struct writer w;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, lapsed->session);
	writer_u64le(&w, lapsed->done);
	writer_u64le(&w, (uint64_t)lapsed->since_ts_ns);
	writer_u32le(&w, (uint32_t)lapsed->failure);
	writer_put(&w, lapsed->label, sizeof(lapsed->label));
	if (lapsed->is_whole)
		writer_u8(&w, 1);
	if (lapsed->guardian != 0) {
		writer_u64le(&w, lapsed->guardian);
		writer_u8(&w, lapsed->admits_removals);
	}
	if (lapsed->began_file_ns != 0)
		writer_u64le(&w, (uint64_t)lapsed->began_file_ns);
	kv_put(a->kv, key_number(&key, KEY_LAPSED, lapsed->number),
	       (struct bytes){image, writer_bytes(&w)});
}

bool lapsed_next(struct kv *kv, struct lapsed *lapsed)
{
	struct bytes found, value;
	struct reader r;
	struct key key;

	if (kv_seek(kv, key_number(&key, KEY_LAPSED, lapsed->number + 1),
		    &found, &value) != RFS_ERR_OK ||
	    !key_is_number(found, KEY_LAPSED, &lapsed->number))
		return false;
	const bool has_guard = value.bytes >= LAPSED_BYTES + 1 + GUARD_BYTES;

	if (value.bytes < LAPSED_BYTES) {
		kv_corrupt(kv);
		return false;
	}
	lapsed->is_whole = value.bytes > LAPSED_BYTES;
	reader_init(&r, value.data, value.bytes);
	lapsed->session = reader_u64le(&r);
	lapsed->done = reader_u64le(&r);
	lapsed->since_ts_ns = (int64_t)reader_u64le(&r);
	lapsed->failure = (enum rfs_err)reader_u32le(&r);
	memcpy(lapsed->label, reader_take(&r, COMMAND_LABEL_MAX),
	       COMMAND_LABEL_MAX);
	if (lapsed->is_whole)
		(void)reader_u8(&r);
	lapsed->guardian = has_guard ? reader_u64le(&r) : 0;
	lapsed->admits_removals = has_guard && reader_u8(&r) != 0;
	lapsed->began_file_ns =
		reader_left(&r) == BEGAN_BYTES ? (int64_t)reader_u64le(&r) : 0;
	if (reader_left(&r) > 0)
		kv_corrupt(kv);
	return reader_left(&r) == 0;
}

static bool load_label(struct kv *kv, uint64_t number,
		       uint8_t label[COMMAND_LABEL_MAX])
{
	struct session session;

	if (sessions_load(kv, number, &session) != RFS_ERR_OK)
		return false;
	memset(label, 0, COMMAND_LABEL_MAX);
	memcpy(label, session.label, session.label_bytes);
	return true;
}

static bool convert_hold(struct kv *kv, const struct hold *hold,
			 struct lapsed *lapsed)
{
	*lapsed = (struct lapsed){.number = hold->number,
				  .session = hold->session,
				  .done = hold->done,
				  .is_whole = hold->is_whole,
				  .began_file_ns = hold->began_file_ns,
				  .guardian = hold->guards ? hold->session : 0,
				  .failure = hold->failed ? RFS_ERR_HOLD_LOST
							  : RFS_ERR_OK};
	return load_label(kv, hold->session, lapsed->label);
}

bool lapsed_find(struct kv *kv, uint64_t number, uint64_t session,
		 struct lapsed *lapsed)
{
	uint8_t label[COMMAND_LABEL_MAX];
	struct hold hold;

	lapsed->number = number - 1;
	const bool exists =
		hold_records_find(kv, number, &hold)
			? hold.lapses && convert_hold(kv, &hold, lapsed)
			: lapsed_next(kv, lapsed) && lapsed->number == number;

	return exists && load_label(kv, session, label) &&
	       memcmp(label, lapsed->label, sizeof(label)) == 0;
}

/* began_ns is limited to now_file_ns. Cluster time can be set back, so a
 * delegation can appear to have begun in the future. */
struct lapsed_times lapsed_times_of(struct kv *kv, uint64_t number,
				    int64_t now_file_ns)
{
	struct lapsed lapsed = {.number = number - 1};
	int64_t began_ns = 0;
	struct hold hold;

	if (hold_records_find(kv, number, &hold))
		began_ns = hold.began_file_ns;
	else if (lapsed_next(kv, &lapsed) && lapsed.number == number)
		began_ns = lapsed.began_file_ns;
	if (began_ns == 0)
		began_ns = now_file_ns - LAPSED_UNKNOWN_AGE_NS;
	return (struct lapsed_times){MIN(began_ns, now_file_ns) -
					     LAPSED_TIME_MARGIN_NS,
				     now_file_ns + LAPSED_TIME_MARGIN_NS};
}

bool lapsed_guards(struct kv *kv, const struct lapsed *lapsed)
{
	struct session session;

	return lapsed->guardian != 0 && lapsed->failure == RFS_ERR_OK &&
	       sessions_load(kv, lapsed->guardian, &session) == RFS_ERR_OK;
}

bool lapsed_lets_remove(const struct lapsed *lapsed,
			const struct command *command)
{
	return lapsed->admits_removals && command_is_removal(command->op);
}

/* --- beginning and end --- */

void lapsed_forget(struct apply *a, uint64_t number)
{
	struct bytes value;
	struct key key;

	if (kv_get(a->kv, key_number(&key, KEY_LAPSED, number), &value) ==
	    RFS_ERR_OK)
		kv_del(a->kv, key_number(&key, KEY_LAPSED, number));
}

static void expire(struct apply *a, uint64_t number)
{
	lapsed_forget(a, number);
	hold_records_end(a, number);
}

/* At most LAPSED_MAX lapsed (broken) delegations are kept. At that limit, this
 * ends an old one to make room for `next`.
 *
 * It prefers the oldest one of the same client, so that one client cannot push
 * out those of all others. A delegation that still makes other sessions wait
 * (guards) is ended only for a new one of its own session. So each session can
 * exceed the limit by one.
 */
static void make_room(struct apply *a, const struct lapsed *next)
{
	struct lapsed other = {.number = 0};
	uint64_t oldest = 0, oldest_own = 0;
	uint32_t count = 0;

	while (lapsed_next(a->kv, &other)) {
		count++;
		if (other.guardian != next->session &&
		    lapsed_guards(a->kv, &other))
			continue;
		if (oldest == 0)
			oldest = other.number;
		if (oldest_own == 0 &&
		    memcmp(other.label, next->label, COMMAND_LABEL_MAX) == 0)
			oldest_own = other.number;
	}
	if (count >= LAPSED_MAX && oldest != 0)
		expire(a, oldest_own != 0 ? oldest_own : oldest);
}

/* meta.hold_count does not change here, because it counts lapsed delegations
 * too. */
void lapsed_begin(struct apply *a, const struct hold *hold)
{
	struct lapsed lapsed;
	struct key key;

	if (!convert_hold(a->kv, hold, &lapsed)) {
		kv_corrupt(a->kv);
		return;
	}
	lapsed.since_ts_ns = a->ts_ns;
	make_room(a, &lapsed);
	kv_del(a->kv, key_number(&key, KEY_HOLD, hold->number));
	lapsed_save(a, &lapsed);
}

void lapsed_reap(struct apply *a)
{
	struct lapsed first = {.number = 0};

	while (a->meta.hold_count > 0 && lapsed_next(a->kv, &first) &&
	       a->ts_ns - first.since_ts_ns > LAPSED_KEPT_NS)
		if (!lapsed_guards(a->kv, &first)) {
			expire(a, first.number);
			return;
		}
}

void lapsed_drop_session(struct apply *a, uint64_t session)
{
	struct lapsed lapsed = {.number = 0};

	while (lapsed_next(a->kv, &lapsed))
		if (lapsed.session == session || lapsed.guardian == session)
			expire(a, lapsed.number);
}

/* --- changes by others --- */

static uint64_t named(struct kv *kv, uint64_t dir, struct bytes name)
{
	struct dirent_place place;

	return dirent_find(kv, dir, name, &place) == RFS_ERR_OK ? place.ino : 0;
}

struct lapsed_subjects lapsed_subjects_of(const struct apply *a)
{
	const struct command *command = a->command;
	const enum op_class class = op_class(command->op);
	struct lapsed_subjects subjects = {{0}};
	struct lapsed first = {.number = 0};

	if (a->meta.hold_count == 0 ||
	    (class != OP_CLASS_NAME && class != OP_CLASS_INODE &&
	     class != OP_CLASS_XATTR) ||
	    !lapsed_next(a->kv, &first))
		return subjects;
	subjects.inos[0] = command->ino;
	if (op_has(command->op, OP_FILE_NAME)) {
		subjects.inos[0] = named(a->kv, command->ino, command->name);
		subjects.inos[2] = command->ino;
	}
	if (command->op == COMMAND_LINK)
		subjects.inos[1] = command->target;
	if (command->op == COMMAND_RENAME) {
		subjects.inos[1] =
			named(a->kv, command->target, command->target_name);
		subjects.inos[3] = command->target;
	}
	return subjects;
}

/* Returns the session that has changed the inode since the delegation `number`
 * was broken. Returns SEVERAL_SESSIONS for more than one, and 0 for none. */
static uint64_t load_changer(struct kv *kv, uint64_t number, uint64_t ino)
{
	struct bytes value;
	struct reader r;
	struct key key;

	if (kv_get(kv, key_pair(&key, KEY_CHANGER, number, ino), &value) !=
	    RFS_ERR_OK)
		return 0;
	if (value.bytes != sizeof(uint64_t))
		kv_corrupt(kv);
	reader_init(&r, value.data, value.bytes);
	return reader_u64le(&r);
}

/* Records that the command's session has changed an inode of the broken
 * delegation `number`. The record names the session, because the delegation's
 * own client may have made the change in a new session. That would be no
 * conflict. */
static void add_changer(struct apply *a, uint64_t number, uint64_t ino)
{
	const uint64_t earlier = load_changer(a->kv, number, ino);
	uint8_t image[sizeof(uint64_t)];
	struct writer w;
	struct key key;

	if (earlier == a->command->session || earlier == SEVERAL_SESSIONS)
		return;
	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, earlier == 0 ? a->command->session : SEVERAL_SESSIONS);
	kv_put(a->kv, key_pair(&key, KEY_CHANGER, number, ino),
	       (struct bytes){image, sizeof(image)});
}

static uint64_t row_of(const struct apply *a, const struct lapsed *lapsed,
		       uint64_t ino)
{
	if (!lapsed->is_whole)
		return ino;
	return lapsed_lets_remove(lapsed, a->command) ? EXCUSED : ANY_INODE;
}

/* If the command changed the inode, records that in each broken delegation that
 * includes it. Opens and access times do not change the inode's version, so
 * they do not count as changes. */
static void note_inode(struct apply *a, uint64_t ino, bool is_file_subject)
{
	const struct hold_run run = {ino, ino};
	struct lapsed lapsed = {.number = 0};
	struct inode inode;
	const bool exists = inode_load(a->kv, ino, &inode) == RFS_ERR_OK;

	if (exists ? inode.version != a->index
		   : op_class(a->command->op) != OP_CLASS_NAME)
		return;
	while (lapsed_next(a->kv, &lapsed))
		if ((lapsed.is_whole || (exists && is_file_subject)) &&
		    lapsed.number != a->hold &&
		    lapsed.session != a->command->session &&
		    hold_records_overlap(a->kv, lapsed.number, &run))
			add_changer(a, lapsed.number, row_of(a, &lapsed, ino));
}

void lapsed_note_change(struct apply *a, const struct lapsed_subjects *subjects)
{
	for (size_t i = 0; i < LAPSED_SUBJECTS; i++)
		if (subjects->inos[i] != 0)
			note_inode(a, subjects->inos[i],
				   i < LAPSED_FILE_SUBJECTS);
}

void lapsed_spoil(struct apply *a, uint64_t number, bool is_excused)
{
	add_changer(a, number, is_excused ? EXCUSED : ANY_INODE);
}

static bool is_changed(const struct apply *a, uint64_t number, uint64_t ino)
{
	const uint64_t changer = load_changer(a->kv, number, ino);

	return changer != 0 && changer != a->command->session;
}

bool lapsed_is_spoiled(const struct apply *a, const struct lapsed *lapsed)
{
	return is_changed(a, lapsed->number, ANY_INODE) ||
	       (is_changed(a, lapsed->number, EXCUSED) &&
		!lapsed_guards(a->kv, lapsed));
}

/* Some lapsed delegations are skipped. If another session has made a
 * conflicting change, the delegation's unsent changes will never be applied,
 * and its host may never return it. Such a delegation is reported only for
 * SPOILED_TOLD_NS after it lapsed. */
bool lapsed_next_unsent(struct kv *kv, int64_t now_ts_ns, struct lapsed *lapsed)
{
	while (lapsed_next(kv, lapsed))
		if (now_ts_ns - lapsed->since_ts_ns <= SPOILED_TOLD_NS ||
		    load_changer(kv, lapsed->number, ANY_INODE) == 0)
			return true;
	return false;
}

/* A delegation under which no change was ever applied (done is 0) delays no
 * write. Its holder may not know that it has the delegation, and would never
 * return it. */
enum rfs_err lapsed_admit_write(const struct apply *a)
{
	const struct hold_run run = {a->command->ino, a->command->ino};
	struct lapsed lapsed = {.number = 0};

	if (a->meta.hold_count == 0 || !op_has(a->command->op, OP_WRITES))
		return RFS_ERR_OK;
	while (lapsed_next(a->kv, &lapsed))
		if (lapsed.is_whole && lapsed.done > 0 &&
		    lapsed.session == a->command->session &&
		    hold_records_overlap(a->kv, lapsed.number, &run))
			return RFS_ERR_HELD;
	return RFS_ERR_OK;
}

bool lapsed_conflicts(const struct apply *a, uint64_t number)
{
	const struct lapsed_subjects subjects = lapsed_subjects_of(a);

	for (size_t i = 0; i < LAPSED_FILE_SUBJECTS; i++)
		if (is_changed(a, number, subjects.inos[i]))
			return true;
	return false;
}
