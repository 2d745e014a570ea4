/* Chooses how a write's data reaches the disks of the nodes. The first
 * condition that is true decides; the table in STORAGE.md has the same order.
 */
#include "storaged/core/copies/write_way.h"

/* Returns true if a large write may travel in the Raft log. With inline_max =
 * 0, the administrator keeps all file data out of the log. A cluster with a
 * witness keeps large data out too, because the witness receives the whole log
 * but should get no file data. */
static bool fits_log(const struct write_facts *write)
{
	return write->takes_slices && write->inline_max_bytes > 0 &&
	       !write->has_witness && write->has_room &&
	       write->bytes <= write->log_bytes;
}

enum write_way write_way_choose(const struct write_facts *write)
{
	const bool is_small = write->bytes <= write->inline_max_bytes;

	if (write->is_deposit)
		return WRITE_WAY_DEPOSIT;
	if (is_small && write->bytes > write->witness_bytes)
		return WRITE_WAY_DIVERTED;
	if (write->bytes == 0 || (is_small && write->has_room))
		return WRITE_WAY_INLINE;
	if (write->in_stream)
		return WRITE_WAY_STAGED;
	if (write->is_synced && !is_small)
		return fits_log(write) ? WRITE_WAY_SLICES : WRITE_WAY_STAGED;
	return WRITE_WAY_CHUNK;
}
