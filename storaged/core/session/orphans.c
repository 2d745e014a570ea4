/* Open references to inodes, and the deletion of inodes without a name. */
#include "storaged/core/session/orphans.h"

#include "storaged/core/record/chunkmap.h"
#include "storaged/core/session/notes.h"
#include "storaged/core/session/orphan_acks.h"
#include "storaged/core/record/keys.h"
#include "storaged/core/session/locks.h"
#include "storaged/core/session/owners.h"
#include "storaged/core/tree/quota.h"
#include "storaged/core/auth/permissions.h"
#include "storaged/core/tree/xattr.h"

static void inode_destroy(struct apply *a, const struct inode *inode)
{
	struct key key;

	quota_end(a, inode->ino);
	xattr_erase_all(a, inode);
	if (inode_is(inode, INODE_TYPE_SYMLINK))
		kv_del(a->kv, key_number(&key, KEY_SYMLINK, inode->ino));
	if (inode_is(inode, INODE_TYPE_DIR))
		owners_erase(a, inode->ino);
	chunkmap_discard(a, inode);
	locks_erase(a, inode->ino);
	inode_erase(a->kv, inode->ino);
	a->meta.inode_count--;
}

static void mark_settled(struct apply *a, uint64_t ino)
{
	struct key key;

	kv_put(a->kv, key_number(&key, KEY_ORPHAN, ino), (struct bytes){0});
}

/* Returns the key of a removed file that some mount has not acknowledged yet.
 * `part` is the position of the removal in its batch. The key is unique,
 * because one command removes the last name of at most one inode. */
static struct bytes unsettled_key(struct key *key, uint64_t index,
				  uint64_t part)
{
	return part ? key_pair(key, KEY_UNSETTLED, index, part)
		    : key_number(key, KEY_UNSETTLED, index);
}

bool orphans_key(struct bytes key, uint64_t *index, uint64_t *part)
{
	*part = 0;
	return key_is_number(key, KEY_UNSETTLED, index) ||
	       key_is_any_pair(key, KEY_UNSETTLED, index, part);
}

static void mark_unsettled(struct apply *a, uint64_t ino)
{
	uint8_t image[8];
	struct key key;
	struct writer w;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, a->index);
	kv_put(a->kv, key_number(&key, KEY_ORPHAN, ino),
	       (struct bytes){image, sizeof(image)});
	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, ino);
	kv_put(a->kv, unsettled_key(&key, a->index, a->part),
	       (struct bytes){image, sizeof(image)});
}

static bool is_unsettled(struct kv *kv, uint64_t ino)
{
	struct key key;
	struct bytes value;

	if (kv_get(kv, key_number(&key, KEY_ORPHAN, ino), &value)) {
		kv_corrupt(kv);
		return false;
	}
	return value.bytes > 0;
}

void orphans_drop(struct apply *a, struct inode *inode)
{
	bool settled = orphan_acks_have_settled(a->kv, a->index);

	apply_changed(a, inode->ino);
	if (settled && inode->pins == 0) {
		inode_destroy(a, inode);
		return;
	}
	if (settled)
		mark_settled(a, inode->ino);
	else
		mark_unsettled(a, inode->ino);
	apply_save(a, inode);
}

/* Returns how many times the session has the inode open, according to its pin
 * record; 0 if there is no such record. */
static uint32_t pin_load(struct kv *kv, uint64_t session, uint64_t ino)
{
	struct key key;
	struct bytes value;
	struct reader r;
	uint32_t opens;

	if (kv_get(kv, key_pair(&key, KEY_PIN, session, ino), &value))
		return 0;
	reader_init(&r, value.data, value.bytes);
	opens = reader_u32le(&r);
	if (r.bad || opens == 0)
		kv_corrupt(kv);
	return opens;
}

void orphans_pin(struct apply *a, struct inode *inode)
{
	uint64_t session = a->command->session;
	uint32_t opens = pin_load(a->kv, session, inode->ino);

	notes_put_pin(a, inode->ino, opens + 1);
	if (opens == 0)
		inode->pins++;
}

void orphans_begin(struct apply *a, struct inode *inode)
{
	orphans_pin(a, inode);
	mark_settled(a, inode->ino);
}

void orphans_name(struct apply *a, struct inode *inode)
{
	struct key key;

	kv_del(a->kv, key_number(&key, KEY_ORPHAN, inode->ino));
	inode->traits &= ~(uint64_t)INODE_IS_UNNAMED;
}

enum rfs_err orphans_open(struct apply *a)
{
	struct inode inode;
	enum rfs_err err = inode_load(a->kv, a->command->ino, &inode);

	if (!err)
		err = permissions_open(a->kv, &a->command->user, &inode);
	if (err)
		return err;
	orphans_pin(a, &inode);
	apply_store(a, &inode);
	apply_answer(a, &inode);
	return RFS_ERR_OK;
}

/* Erases the record that the session has the inode open (its pin). Deletes the
 * inode if it has no name and no other pin, and all mounts have acknowledged
 * its removal. */
static void pin_erase(struct apply *a, uint64_t session, uint64_t ino)
{
	struct inode inode;
	struct key key;

	kv_del(a->kv, key_pair(&key, KEY_PIN, session, ino));
	if (apply_load(a, ino, &inode) != RFS_ERR_OK)
		return;
	if (inode.pins == 0) {
		kv_corrupt(a->kv);
		return;
	}
	inode.pins--;
	if (inode.nlink > 0 || inode.pins > 0 || is_unsettled(a->kv, ino)) {
		apply_store(a, &inode);
		return;
	}
	kv_del(a->kv, key_number(&key, KEY_ORPHAN, ino));
	inode_destroy(a, &inode);
}

enum rfs_err orphans_release(struct apply *a)
{
	uint64_t session = a->command->session, ino = a->command->ino;
	uint32_t opens = pin_load(a->kv, session, ino);

	if (opens == 0)
		return RFS_ERR_NOENT;
	if (opens > 1)
		notes_put_pin(a, ino, opens - 1);
	else
		pin_erase(a, session, ino);
	return RFS_ERR_OK;
}

void orphans_end_session(struct apply *a, uint64_t session)
{
	struct key key;
	struct bytes found, value;
	uint64_t ino;

	while (kv_seek(a->kv, key_pair(&key, KEY_PIN, session, 0), &found,
		       &value) == RFS_ERR_OK &&
	       key_is_pair(found, KEY_PIN, session, &ino))
		pin_erase(a, session, ino);
}

bool orphans_let_go(struct apply *a, uint64_t session, uint32_t *budget)
{
	struct key key;
	struct bytes found, value;
	uint64_t ino;

	while (kv_seek(a->kv, key_pair(&key, KEY_PIN, session, 0), &found,
		       &value) == RFS_ERR_OK &&
	       key_is_pair(found, KEY_PIN, session, &ino)) {
		uint64_t inodes = a->meta.inode_count;

		if (*budget == 0)
			return false;
		pin_erase(a, session, ino);
		uint32_t cost = a->meta.inode_count < inodes ? ORPHANS_COST : 1;

		*budget -= cost < *budget ? cost : *budget;
	}
	return true;
}

bool orphans_decode(struct kv *kv, struct bytes value, uint64_t *ino)
{
	struct reader r;

	reader_init(&r, value.data, value.bytes);
	*ino = reader_u64le(&r);
	if (r.bad)
		kv_corrupt(kv);
	return !r.bad;
}

/* Finds the oldest removed file that is still listed as unacknowledged. Returns
 * true if every mount's session has acknowledged its removal by now. */
static bool find_settled(struct kv *kv, uint64_t *index, uint64_t *part,
			 uint64_t *ino)
{
	struct key key;
	struct bytes found, value;

	if (kv_seek(kv, key_number(&key, KEY_UNSETTLED, 0), &found, &value) !=
		    RFS_ERR_OK ||
	    !orphans_key(found, index, part))
		return false;
	if (!orphans_decode(kv, value, ino))
		return false;
	return orphan_acks_have_settled(kv, *index);
}

bool orphans_can_reap(struct kv *kv)
{
	uint64_t index, part, ino;

	return find_settled(kv, &index, &part, &ino);
}

enum rfs_err orphans_reap_on(struct apply *a)
{
	if (a->part + 1 < ORPHANS_REAP_PARTS && orphans_can_reap(a->kv))
		a->effects->next_part = a->part + 1;
	return RFS_ERR_OK;
}

void orphans_reap(struct apply *a, uint32_t limit)
{
	uint64_t index, part, ino;
	struct inode inode;
	struct key key;

	if (a->result->wait == MACHINE_WAIT_ROOM)
		limit = ORPHANS_REAP_IDLE;
	for (; limit > 0 && find_settled(a->kv, &index, &part, &ino); limit--) {
		kv_del(a->kv, unsettled_key(&key, index, part));
		if (apply_load(a, ino, &inode) != RFS_ERR_OK)
			return;
		if (inode.pins > 0) {
			mark_settled(a, ino);
			continue;
		}
		kv_del(a->kv, key_number(&key, KEY_ORPHAN, ino));
		inode_destroy(a, &inode);
	}
}
