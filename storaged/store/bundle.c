/* The places of slots. */
#include "storaged/store/bundle.h"

#include <fcntl.h>
#include <sys/param.h>

#include "storaged/store/chunkfile.h"

#define TAIL_BYTES (UINT64_C(4) << 20)

_Static_assert(TAIL_BYTES >= CHUNKFILE_HEAD_BYTES + CHUNKFILE_DATA_MAX,
	       "no chunk file is taken for a bundle");

static uint64_t padded(uint64_t bytes)
{
	return roundup(bytes, CHUNKFILE_BLOCK_BYTES);
}

struct bundle_slot bundle_slot_of(uint64_t id, uint64_t file_bytes)
{
	if (file_bytes <= TAIL_BYTES)
		return (struct bundle_slot){.bytes = file_bytes};
	const uint64_t bytes = (file_bytes - TAIL_BYTES) / BUNDLE_SLOTS;

	return (struct bundle_slot){id % BUNDLE_SLOTS * padded(bytes), bytes,
				    true};
}

uint64_t bundle_file_bytes(uint32_t chunk_bytes)
{
	return BUNDLE_SLOTS * ((uint64_t)CHUNKFILE_HEAD_BYTES + chunk_bytes) +
	       TAIL_BYTES;
}

bool bundle_free_slot(int fd, struct bundle_slot slot)
{
	return fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
			 (off_t)slot.offset, (off_t)padded(slot.bytes)) == 0;
}
