/* Combines the option, the kind of file system and the size of the state. */
#include "storaged/reserve.h"

#include <sys/param.h>

#include "storaged/disk/disk.h"
#include "storaged/disk/state.h"

struct reserve reserve_on(const struct state *state,
			  const struct config *config,
			  const struct disks_entry *disk)
{
	const uint64_t plain_bytes = config->storage.reserve_bytes;
	struct reserve reserve = {
		.disk = disk,
		.free_bytes = disk_free_bytes(disk->fd),
		.option_bytes =
			config->storage.reserve_set
				? plain_bytes
				: MAX(plain_bytes, disk->cow.reserve_bytes),
	};

	reserve.bytes = state_reserve_bytes(state, reserve.option_bytes);
	reserve.extra_bytes =
		reserve.bytes - state_reserve_bytes(state, plain_bytes);
	reserve.room_bytes =
		reserve.free_bytes - MIN(reserve.free_bytes, reserve.bytes);
	return reserve;
}

static struct reserve find_fullest(const struct state *state,
				   const struct config *config,
				   bool with_chunk_dir)
{
	const struct disks *disks = state_disks(state);
	struct reserve fullest = reserve_on(state, config, disks->list);

	for (uint32_t i = 1; i < disks->count; i++) {
		if (disks->list[i].dir == NULL && !with_chunk_dir)
			continue;
		const struct reserve other =
			reserve_on(state, config, &disks->list[i]);

		if (other.free_bytes + fullest.extra_bytes <
		    fullest.free_bytes + other.extra_bytes)
			fullest = other;
	}
	return fullest;
}

struct reserve reserve_on_fullest(const struct state *state,
				  const struct config *config)
{
	return find_fullest(state, config, true);
}

struct reserve reserve_in_data_dir(const struct state *state,
				   const struct config *config)
{
	return find_fullest(state, config, false);
}
