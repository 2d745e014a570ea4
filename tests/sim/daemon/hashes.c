/* A wrong hash differs from the true one in its first bit. */
#include "tests/sim/daemon/hashes.h"

#include <string.h>

#include "tests/sim/daemon/replace.h"
#include "tests/sim/daemon/task.h"

#define SPOILED_MAX 256

static const uint8_t mark[HASHES_MARK_BYTES] = "a wrong hash";

/* The true hashes. One seed runs in one process. */
static uint8_t spoiled[SPOILED_MAX][HASH_BYTES];
static uint32_t spoiled_count;

static bool was_spoiled(const uint8_t sha256[HASH_BYTES])
{
	for (uint32_t i = 0; i < spoiled_count; i++)
		if (memcmp(spoiled[i], sha256, HASH_BYTES) == 0)
			return true;
	return false;
}

void hashes_mark(uint8_t data[HASHES_MARK_BYTES])
{
	memcpy(data, mark, sizeof(mark));
}

bool hashes_correct(uint8_t sha256[HASH_BYTES])
{
	sha256[0] ^= 1;
	if (was_spoiled(sha256))
		return true;
	sha256[0] ^= 1;
	return false;
}

REPLACE(hash_bytes, hash_with_faults);
ORIGINAL(hash_bytes, hash_truly);

void hash_with_faults(const void *data, size_t bytes, uint8_t hash[HASH_BYTES])
{
	const struct task *task = task_current();

	hash_truly(data, bytes, hash);
	if (bytes < sizeof(mark) || memcmp(data, mark, sizeof(mark)) != 0 ||
	    !task || !task->node || !task->world->faults_on ||
	    spoiled_count == SPOILED_MAX || was_spoiled(hash))
		return;
	memcpy(spoiled[spoiled_count++], hash, HASH_BYTES);
	hash[0] ^= 1;
}
