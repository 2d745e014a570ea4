/* The places of slots. */
#include "storaged/disk/bundle.h"

#include <fcntl.h>
#include <sys/param.h>
#include <unistd.h>

#include "storaged/disk/chunkfile.h"

#define TAIL_BYTES     (UINT64_C(4) << 20)  /* of a narrow bundle */
#define LEAD_BYTES     (UINT64_C(37) << 20) /* of a wide bundle */
#define SLOT_MAX_BYTES ((uint64_t)CHUNKFILE_HEAD_BYTES + BUNDLE_CHUNK_MAX_BYTES)
#define MIXED_BYTES    (LEAD_BYTES + (BUNDLE_WIDE_SLOTS + 1) * SLOT_MAX_BYTES)

_Static_assert(TAIL_BYTES >= CHUNKFILE_HEAD_BYTES + CHUNKFILE_DATA_MAX,
	       "no chunk file is taken for a bundle");
_Static_assert(LEAD_BYTES >= BUNDLE_NARROW_SLOTS * SLOT_MAX_BYTES + TAIL_BYTES,
	       "no narrow bundle is taken for a wide one");

static uint64_t padded(uint64_t bytes)
{
	return roundup(bytes, CHUNKFILE_BLOCK_BYTES);
}

static uint64_t wide_offset(uint64_t id)
{
	return LEAD_BYTES + id % BUNDLE_WIDE_SLOTS * SLOT_MAX_BYTES;
}

static struct bundle_slot wide_slot(uint64_t id, uint64_t file_bytes)
{
	const uint64_t offset = wide_offset(id);
	const uint64_t rest = file_bytes > offset ? file_bytes - offset : 0;

	return (struct bundle_slot){offset, MIN(rest, SLOT_MAX_BYTES), true};
}

struct bundle_slot bundle_slot_of(uint64_t id, uint64_t file_bytes)
{
	if (file_bytes <= TAIL_BYTES)
		return (struct bundle_slot){.bytes = file_bytes};
	if (file_bytes > LEAD_BYTES)
		return wide_slot(id, file_bytes);
	const uint64_t bytes = (file_bytes - TAIL_BYTES) / BUNDLE_NARROW_SLOTS;

	return (struct bundle_slot){id % BUNDLE_NARROW_SLOTS * padded(bytes),
				    bytes, true};
}

bool bundle_is_mixed(uint64_t file_bytes)
{
	return file_bytes == MIXED_BYTES;
}

struct bundle_slot bundle_used_slot(int fd, uint64_t id, uint64_t file_bytes)
{
	struct bundle_slot slot = bundle_slot_of(id, file_bytes);
	/* The descriptor may have O_DIRECT. */
	_Alignas(CHUNKFILE_HEAD_BYTES) uint8_t head[CHUNKFILE_HEAD_BYTES];
	struct chunkfile file;

	if (bundle_is_mixed(file_bytes) &&
	    pread(fd, head, sizeof(head), (off_t)slot.offset) ==
		    (ssize_t)sizeof(head) &&
	    chunkfile_decode(head, id, &file) == RFS_ERR_OK)
		slot.bytes = MIN(slot.bytes, sizeof(head) + file.bytes);
	return slot;
}

struct bundle_plan bundle_plan_for(uint64_t id, uint32_t bytes,
				   bool may_be_wide)
{
	return (struct bundle_plan){may_be_wide, false, id, id, bytes};
}

static uint32_t slot_count(const struct bundle_plan *plan)
{
	return plan->is_wide ? BUNDLE_WIDE_SLOTS : BUNDLE_NARROW_SLOTS;
}

static bool fits(const struct bundle_plan *plan, uint64_t id, uint32_t bytes)
{
	const uint32_t slots = slot_count(plan);

	return id / slots == plan->last_id / slots &&
	       bytes <= BUNDLE_CHUNK_MAX_BYTES &&
	       (plan->is_wide || bytes == plan->last_bytes);
}

static bool size_tells_lengths(const struct bundle_plan *plan, uint64_t id,
			       uint32_t bytes)
{
	if (!plan->is_wide || id == plan->last_id)
		return bytes == plan->last_bytes;
	return (id < plan->last_id ? bytes : plan->last_bytes) ==
	       BUNDLE_CHUNK_MAX_BYTES;
}

bool bundle_plan_add(struct bundle_plan *plan, uint64_t id, uint32_t bytes)
{
	if (!fits(plan, id, bytes))
		return false;
	plan->is_mixed |= !size_tells_lengths(plan, id, bytes);
	plan->first_id = MIN(plan->first_id, id);
	if (id > plan->last_id) {
		plan->last_id = id;
		plan->last_bytes = bytes;
	}
	return true;
}

bool bundle_plan_is_full(const struct bundle_plan *plan, uint32_t count)
{
	return plan->first_id % slot_count(plan) + count == slot_count(plan);
}

uint64_t bundle_file_bytes(const struct bundle_plan *plan)
{
	const uint64_t bytes =
		(uint64_t)CHUNKFILE_HEAD_BYTES + plan->last_bytes;

	if (plan->is_mixed)
		return MIXED_BYTES;
	return plan->is_wide ? wide_offset(plan->last_id) + bytes
			     : BUNDLE_NARROW_SLOTS * bytes + TAIL_BYTES;
}

uint64_t bundle_file_bytes_max(const struct bundle_plan *plan)
{
	return plan->is_wide ? MIXED_BYTES : bundle_file_bytes(plan);
}

bool bundle_free_slot(int fd, struct bundle_slot slot)
{
	return fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
			 (off_t)slot.offset, (off_t)padded(slot.bytes)) == 0;
}
