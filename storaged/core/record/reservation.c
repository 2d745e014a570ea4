/* Stores the room that each delegation has reserved in quotas, and computes how
 * much room a change needs. */
#include "storaged/core/record/reservation.h"

#include "storaged/core/auth/acl.h"
#include "storaged/core/record/dirent.h"
#include "storaged/core/record/keys.h"

/* The key joins the quota's kind and number, with the kind in the top byte. */
#define KIND_SHIFT  56
#define IMAGE_BYTES 16u

/* --- records --- */

static struct bytes key_of(struct key *key, uint64_t hold,
			   const struct reservation *reservation)
{
	return key_pair(key, KEY_RESERVATION, hold,
			(uint64_t)reservation->kind << KIND_SHIFT |
				reservation->number);
}

bool reservation_load(struct kv *kv, uint64_t hold, struct reservation *left)
{
	struct bytes value;
	struct reader r;
	struct key key;

	left->files = left->bytes = 0;
	if (kv_get(kv, key_of(&key, hold, left), &value) != RFS_ERR_OK)
		return false;
	if (value.bytes != IMAGE_BYTES) {
		kv_corrupt(kv);
		return false;
	}
	reader_init(&r, value.data, value.bytes);
	left->files = reader_u64le(&r);
	left->bytes = reader_u64le(&r);
	return true;
}

void reservation_save(struct kv *kv, uint64_t hold,
		      const struct reservation *left)
{
	uint8_t image[IMAGE_BYTES];
	struct writer w;
	struct key key;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, left->files);
	writer_u64le(&w, left->bytes);
	kv_put(kv, key_of(&key, hold, left),
	       (struct bytes){image, sizeof(image)});
}

bool reservation_covers(struct kv *kv, uint64_t hold,
			const struct reservation *amount)
{
	struct reservation left = *amount;

	return reservation_load(kv, hold, &left) &&
	       left.files >= amount->files && left.bytes >= amount->bytes;
}

/* Advances *quota to the next quota in which the delegation `hold` has reserved
 * room. *quota combines kind and number, as the key does. Returns false at the
 * end. */
static bool next_quota(struct kv *kv, uint64_t hold, uint64_t *quota)
{
	struct bytes found, value;
	struct key key;

	return kv_seek(kv, key_pair(&key, KEY_RESERVATION, hold, *quota + 1),
		       &found, &value) == RFS_ERR_OK &&
	       key_is_pair(found, KEY_RESERVATION, hold, quota);
}

uint32_t reservation_count(struct kv *kv, uint64_t hold)
{
	uint64_t quota = 0;
	uint32_t count = 0;

	while (next_quota(kv, hold, &quota))
		count++;
	return count;
}

bool reservation_next_hold(struct kv *kv, uint64_t *hold)
{
	struct bytes found, value;
	struct key key;
	uint64_t quota;

	return kv_seek(kv, key_pair(&key, KEY_RESERVATION, *hold + 1, 0),
		       &found, &value) == RFS_ERR_OK &&
	       key_is_any_pair(found, KEY_RESERVATION, hold, &quota);
}

/* A reservation may name a quota that no longer exists, because a quota ends
 * when its directory is removed. */
void reservation_release_all(struct kv *kv, uint64_t hold)
{
	struct quota_usage ledger;
	uint64_t quota = 0;
	struct key key;

	while (next_quota(kv, hold, &quota)) {
		struct reservation left = {
			.kind = (enum quota_usage_kind)(quota >> KIND_SHIFT),
			.number = quota & ((UINT64_C(1) << KIND_SHIFT) - 1),
		};

		(void)reservation_load(kv, hold, &left);
		kv_del(kv, key_of(&key, hold, &left));
		if (quota_usage_load(kv, left.kind, left.number, &ledger))
			continue;
		ledger.reserved.files -= left.files;
		ledger.reserved.bytes -= left.bytes;
		ledger.reserved.hold_count--;
		quota_usage_save(kv, &ledger);
	}
}

/* --- prices --- */

static void add(struct reservation_price *price, enum quota_usage_kind kind,
		uint64_t number, uint64_t files, uint64_t bytes)
{
	if (number == 0)
		return;
	price->amounts[price->count++] =
		(struct reservation){kind, number, files, bytes};
	price->grows |= files > 0 || bytes > 0;
}

static void add_both(struct reservation_price *price, uint64_t quota,
		     uint32_t uid, uint64_t files, uint64_t bytes)
{
	add(price, QUOTA_USAGE_DIR, quota, files, bytes);
	add(price, QUOTA_USAGE_USER, uid, files, bytes);
}

/* Removing this name may free its inode. So list the inode's quotas in the
 * price, each with 0 files and 0 bytes. */
static void add_removal(struct kv *kv, struct reservation_price *price,
			uint64_t dir, struct bytes name)
{
	struct dirent_place place;
	struct inode inode;

	if (dirent_find(kv, dir, name, &place) == RFS_ERR_OK &&
	    inode_load(kv, place.ino, &inode) == RFS_ERR_OK)
		add_both(price, inode.quota, inode.uid, 0, 0);
}

static void add_setattr(struct reservation_price *price,
			const struct command *command,
			const struct inode *inode)
{
	static const struct meta rules = {.bounded = true};
	const bool gives = (command->set_mask & COMMAND_SET_UID) &&
			   command->uid != inode->uid;

	if (gives || (command->set_mask & COMMAND_SET_SIZE))
		add_both(price, inode->quota, inode->uid, 0, 0);
	if (gives)
		add(price, QUOTA_USAGE_USER, command->uid, 1,
		    quota_usage_bytes(&rules, inode));
}

struct reservation_price reservation_price_of(struct kv *kv,
					      const struct command *command)
{
	const uint64_t bytes = command_content_bytes(command);
	struct reservation_price price = {.count = 0};
	struct inode inode;

	if (inode_load(kv, command->ino, &inode) != RFS_ERR_OK)
		return price;
	switch (command->op) {
	case COMMAND_CREATE:
	case COMMAND_MKDIR:
	case COMMAND_MKNOD:
	case COMMAND_SYMLINK:
		add_both(&price, inode.quota, command->uid, 1,
			 bytes + acl_inherited_bytes(kv, &inode, command->op));
		break;
	case COMMAND_WRITE:
		add_both(&price, inode.quota, inode.uid, 0, bytes);
		break;
	case COMMAND_SETXATTR:
	case COMMAND_SET_ACL:
		add_both(&price, inode.quota, inode.uid, 0,
			 command->name.bytes + bytes);
		break;
	case COMMAND_REMOVEXATTR:
		add_both(&price, inode.quota, inode.uid, 0, 0);
		break;
	case COMMAND_SETATTR:
		add_setattr(&price, command, &inode);
		break;
	case COMMAND_UNLINK:
	case COMMAND_RMDIR:
		add_removal(kv, &price, command->ino, command->name);
		break;
	case COMMAND_RENAME:
		add_removal(kv, &price, command->target, command->target_name);
		break;
	default:
		break;
	}
	return price;
}
