/* The program of a guest: it changes the file /data in rounds, and checks it.
 *
 *	rounds SYNCED	go on after this round; 0 for a new disk
 *
 * A round writes or discards one range in each zone of the file, and syncs. Its
 * number determines ranges and content, so the host needs to remember only the
 * last line "synced N". A range is checked before it changes, so no later write
 * hides a lost one. "checked N" follows a check of the whole file, and "failed"
 * ends the program. All reads bypass the guest's cache.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <termios.h>
#include <unistd.h>

#define BLOCK_BYTES  ((off_t)4096)
#define SECTOR_WORDS 64u
#define BLOCK_WORDS  512u
#define ZONE_BLOCKS  512u
#define ZONES	     8u
#define CHECK_EVERY  8u /* rounds */

struct range {
	uint32_t first, count; /* blocks */
	uint32_t version;      /* the round that writes it; 0: zeros */
};

static uint32_t versions[ZONES * ZONE_BLOCKS];
static _Alignas(4096) uint64_t buffer[ZONE_BLOCKS * BLOCK_WORDS];
static int cached_fd, direct_fd;

/* The host has the line when this returns. */
static void say(const char *what, uint32_t number)
{
	dprintf(STDOUT_FILENO, "%s %u\n", what, number);
	tcdrain(STDOUT_FILENO);
}

static void require(bool holds, const char *what, uint32_t number)
{
	if (holds)
		return;
	dprintf(STDOUT_FILENO, "failed: ");
	say(what, number);
	_exit(1);
}

static void require_call(bool has_worked)
{
	require(has_worked, "errno", (uint32_t)errno);
}

static uint64_t scramble(uint32_t high, uint32_t low)
{
	const uint64_t odd = 0x9e3779b97f4a7c15u;
	const uint64_t product = ((uint64_t)high << 32 | low) * odd;

	return (product ^ product >> 32) * odd;
}

static uint64_t word_at(uint32_t index, uint32_t version)
{
	return version == 0 ? 0 : scramble(version, index);
}

/* Discards are large, because qcow2 frees only whole clusters. */
static struct range range_of(uint32_t round, uint32_t zone)
{
	const uint32_t dice = (uint32_t)(scramble(round, zone) >> 32);
	const bool discards = dice % 32 == 0;
	const uint32_t count = discards ? 64 : 1u << (dice >> 5) % 8;
	const uint32_t start = (dice >> 8) % (ZONE_BLOCKS - count + 1);

	return (struct range){zone * ZONE_BLOCKS + start, count,
			      discards ? 0 : round};
}

static void remember(struct range range)
{
	for (uint32_t i = 0; i < range.count; i++)
		versions[range.first + i] = range.version;
}

static bool is_sector(const uint64_t *words, uint32_t index, uint32_t version)
{
	for (uint32_t i = 0; i < SECTOR_WORDS; i++)
		if (words[i] != word_at(index + i, version))
			return false;
	return true;
}

/* After a crash, any sector of the next round may have its new content. */
static void check(struct range range, bool may_be_new)
{
	const off_t bytes = range.count * BLOCK_BYTES;

	require_call(pread(direct_fd, buffer, (size_t)bytes,
			   range.first * BLOCK_BYTES) == bytes);
	for (uint32_t i = 0; i < range.count * BLOCK_WORDS; i += SECTOR_WORDS) {
		const uint32_t index = range.first * BLOCK_WORDS + i;
		const uint32_t block = index / BLOCK_WORDS;

		if (!may_be_new || !is_sector(&buffer[i], index, range.version))
			require(is_sector(&buffer[i], index, versions[block]),
				"wrong data in block", block);
	}
}

static void change(struct range range)
{
	const int punch = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
	const off_t offset = range.first * BLOCK_BYTES;
	const off_t bytes = range.count * BLOCK_BYTES;

	remember(range);
	if (range.version == 0) {
		require_call(fallocate(cached_fd, punch, offset, bytes) == 0);
		return;
	}
	for (uint32_t i = 0; i < range.count * BLOCK_WORDS; i++)
		buffer[i] =
			word_at(range.first * BLOCK_WORDS + i, range.version);
	require_call(pwrite(cached_fd, buffer, (size_t)bytes, offset) == bytes);
}

static void play(uint32_t round, bool is_first)
{
	for (uint32_t zone = 0; zone < ZONES; zone++) {
		check(range_of(round, zone), is_first);
		change(range_of(round, zone));
	}
	require_call(fsync(cached_fd) == 0);
	say("synced", round);
	if (!is_first && round % CHECK_EVERY != 0)
		return;
	for (uint32_t zone = 0; zone < ZONES; zone++)
		check((struct range){zone * ZONE_BLOCKS, ZONE_BLOCKS, 0},
		      false);
	say("checked", round);
}

int main(int argc, char **argv)
{
	require(argc == 2, "arguments:", (uint32_t)argc - 1);
	const uint32_t synced = (uint32_t)strtoul(argv[1], NULL, 10);

	cached_fd = open("/data", O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	direct_fd = open("/data", O_RDONLY | O_DIRECT | O_CLOEXEC);
	require_call(cached_fd >= 0 && direct_fd >= 0);
	require_call(ftruncate(cached_fd, BLOCK_BYTES * ZONES * ZONE_BLOCKS) ==
		     0);
	for (uint32_t round = 1; round <= synced; round++)
		for (uint32_t zone = 0; zone < ZONES; zone++)
			remember(range_of(round, zone));
	for (uint32_t round = synced + 1;; round++)
		play(round, round == synced + 1);
}
