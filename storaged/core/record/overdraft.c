/* Stores and limits debts. A debt is the amount by which one client has
 * exceeded a quota (overdraft.h). */
#include "storaged/core/record/overdraft.h"

#include <sys/param.h>

#include "common/check.h"
#include "storaged/core/record/keys.h"

/* An account is one unit (bytes or files) of one quota. Its number has the unit
 * and the quota's kind in the top bits, and the quota's number below. */
#define UNIT_SHIFT 60
#define KIND_SHIFT 56

static uint64_t account_of(const struct quota_usage *ledger,
			   enum overdraft_unit unit)
{
	return (uint64_t)unit << UNIT_SHIFT |
	       (uint64_t)ledger->kind << KIND_SHIFT | ledger->number;
}

static bool fits(const struct quota_usage *ledger, enum overdraft_unit unit,
		 uint64_t more)
{
	const bool is_files = unit == OVERDRAFT_FILES;
	const uint64_t max = is_files ? ledger->files_max : ledger->bytes_max;
	const uint64_t taken = is_files
				       ? ledger->files + ledger->reserved.files
				       : ledger->bytes + ledger->reserved.bytes;

	return max == 0 || (taken <= max && more <= max - taken);
}

/* --- records --- */

static uint64_t decode(struct kv *kv, struct bytes value)
{
	struct reader r;

	if (value.bytes != sizeof(uint64_t))
		kv_corrupt(kv);
	reader_init(&r, value.data, value.bytes);
	return reader_u64le(&r);
}

/* Returns the key under which the debt of the command's sender is stored in
 * this account. */
static struct bytes key_of(struct key *key, const struct apply *a,
			   uint64_t account)
{
	uint8_t name[1 + COMMAND_LABEL_MAX];
	struct writer w;

	writer_init(&w, name, sizeof(name));
	writer_u8(&w, a->overdraft.is_metered);
	if (a->overdraft.is_metered)
		writer_put(&w, a->overdraft.label.data,
			   a->overdraft.label.bytes);
	return key_named(key, KEY_DEBT, account,
			 (struct bytes){name, writer_bytes(&w)});
}

static uint64_t load_debt(const struct apply *a, uint64_t account)
{
	struct bytes value;
	struct key key;

	return kv_get(a->kv, key_of(&key, a, account), &value) == RFS_ERR_OK
		       ? decode(a->kv, value)
		       : 0;
}

static void save_debt(struct apply *a, uint64_t account, uint64_t debt)
{
	uint8_t image[sizeof(uint64_t)];
	struct writer w;
	struct key key;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, debt);
	kv_put(a->kv, key_of(&key, a, account),
	       (struct bytes){image, sizeof(image)});
}

static bool seek_first(struct kv *kv, uint64_t account, struct bytes *name,
		       struct bytes *value)
{
	struct bytes found;
	struct key key;

	return kv_seek(kv, key_number(&key, KEY_DEBT, account), &found,
		       value) == RFS_ERR_OK &&
	       key_is_named(found, KEY_DEBT, account, name);
}

struct debts {
	uint32_t count;
	uint64_t sum;
};

static struct debts add_up(struct kv *kv, uint64_t account)
{
	struct debts debts = {.count = 0};
	struct bytes found, name, value;
	bool has_more = seek_first(kv, account, &name, &value);

	while (has_more) {
		debts.count++;
		debts.sum += decode(kv, value);
		has_more = kv_next(kv, &found, &value) == RFS_ERR_OK &&
			   key_is_named(found, KEY_DEBT, account, &name);
	}
	return debts;
}

static void forget(struct kv *kv, uint64_t account)
{
	struct bytes name, value;
	struct key key;

	while (!kv->failed && seek_first(kv, account, &name, &value))
		kv_del(kv, key_named(&key, KEY_DEBT, account, name));
}

void overdraft_forget(struct kv *kv, const struct quota_usage *ledger)
{
	forget(kv, account_of(ledger, OVERDRAFT_BYTES));
	forget(kv, account_of(ledger, OVERDRAFT_FILES));
}

uint64_t overdraft_sum(struct kv *kv, const struct quota_usage *ledger,
		       enum overdraft_unit unit)
{
	return add_up(kv, account_of(ledger, unit)).sum;
}

bool overdraft_is_open(struct kv *kv, uint64_t quota)
{
	struct quota_usage ledger;
	struct bytes name, value;

	return quota_usage_load(kv, QUOTA_USAGE_DIR, quota, &ledger) ==
		       RFS_ERR_OK &&
	       !fits(&ledger, OVERDRAFT_BYTES, 0) &&
	       seek_first(kv, account_of(&ledger, OVERDRAFT_BYTES), &name,
			  &value);
}

/* --- one command --- */

void overdraft_begin(struct apply *a, struct bytes label)
{
	a->overdraft = (struct apply_overdraft){
		.is_allowed = a->command->flags & COMMAND_ACCEPTED,
		.is_metered = a->command->flags & COMMAND_METERED,
		.label = label,
	};
}

static bool may_owe(const struct apply *a, const struct apply_draw *draw,
		    uint64_t debt_max)
{
	const uint64_t debt = draw->is_first ? 0 : load_debt(a, draw->account);

	return draw->amount <= debt_max - MIN(debt, debt_max) &&
	       (draw->is_first || debt > 0 ||
		add_up(a->kv, draw->account).count < OVERDRAFT_SENDERS_MAX);
}

static bool take(struct apply *a, const struct quota_usage *ledger,
		 enum overdraft_unit unit, uint64_t amount)
{
	struct apply_overdraft *overdraft = &a->overdraft;
	const struct apply_draw draw = {.account = account_of(ledger, unit),
					.amount = amount,
					.is_first = fits(ledger, unit, 0)};

	if (amount == 0 || fits(ledger, unit, amount))
		return true;
	if (overdraft->is_metered &&
	    !may_owe(a, &draw,
		     unit == OVERDRAFT_FILES ? OVERDRAFT_FILES_MAX
					     : OVERDRAFT_BYTES_MAX))
		return false;
	CHECK(overdraft->draw_count < APPLY_DRAWS_MAX);
	overdraft->draws[overdraft->draw_count++] = draw;
	return true;
}

bool overdraft_take(struct apply *a, enum quota_usage_kind kind,
		    uint64_t number, uint64_t files, uint64_t bytes)
{
	struct quota_usage ledger;

	return a->overdraft.is_allowed &&
	       (quota_usage_load(a->kv, kind, number, &ledger) != RFS_ERR_OK ||
		(take(a, &ledger, OVERDRAFT_FILES, files) &&
		 take(a, &ledger, OVERDRAFT_BYTES, bytes)));
}

void overdraft_book(struct apply *a)
{
	for (size_t i = 0; i < a->overdraft.draw_count; i++) {
		const struct apply_draw *draw = &a->overdraft.draws[i];

		if (draw->is_first)
			forget(a->kv, draw->account);
		save_debt(a, draw->account,
			  load_debt(a, draw->account) + draw->amount);
	}
}
