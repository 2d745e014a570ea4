/* Tells compressed and encrypted files by their first bytes. */
#include "client/cli/backup/backup_packed.h"

#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/check.h"
#include "common/output/quote.h"

#define START_BYTES 32

static const struct packing {
	const char *magic; /* NULL: binary OpenPGP */
	const char *suffix;
	const char *state;
	const char *command;
} packings[] = {
	{"\x1f\x8b\x08", ".gz", "compressed", "gzip -d"},
	{"\x28\xb5\x2f\xfd", ".zst", "compressed", "zstd -d"},
	{"\x50\x2a\x4d\x18", ".zst", "compressed", "zstd -d"}, /* of pzstd */
	{"\xfd\x37zXZ", ".xz", "compressed", "xz -d"},
	{"BZh", ".bz2", "compressed", "bzip2 -d"},
	{"\x04\x22\x4d\x18", ".lz4", "compressed", "lz4 -d"},
	{"age-encryption.org/", ".age", "encrypted", "age -d"},
	{"-----BEGIN AGE ", ".age", "encrypted", "age -d"},
	{"-----BEGIN PGP MESSAGE", ".asc", "encrypted", "gpg -d"},
	{NULL, ".gpg", "encrypted", "gpg -d"},
};
#define PACKINGS (sizeof(packings) / sizeof(packings[0]))

/* RFC 9580, 5.1 and 5.3: a session key's tag, length and version. */
static bool is_openpgp(const uint8_t start[START_BYTES])
{
	const bool is_long =
		start[0] == 0x85 || (start[0] >= 0xc0 && start[1] >= 192);
	const uint8_t version = start[is_long ? 3 : 2];

	return memchr("\x84\x85\x8c\xc1\xc3", start[0], 5) != NULL &&
	       version >= 3 && version <= 6;
}

static const struct packing *packing_of(const char *path)
{
	uint8_t start[START_BYTES];
	struct stat file;

	if (stat(path, &file) != 0 || !S_ISREG(file.st_mode))
		return NULL;
	const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return NULL;
	const bool is_read = read(fd, start, sizeof(start)) == sizeof(start);

	close(fd);
	for (size_t i = 0; is_read && i < PACKINGS; i++) {
		const char *magic = packings[i].magic;

		if (magic != NULL ? memcmp(start, magic, strlen(magic)) == 0
				  : is_openpgp(start))
			return &packings[i];
	}
	return NULL;
}

static const struct packing *find(const char *path, char found[PATH_MAX])
{
	snprintf(found, PATH_MAX, "%s", path);
	for (size_t i = 0; i < PACKINGS && access(found, F_OK) != 0; i++)
		snprintf(found, PATH_MAX, "%s%s", path, packings[i].suffix);
	return packing_of(found);
}

const char *backup_packed_state(const char *path)
{
	char found[PATH_MAX];
	const struct packing *packing = find(path, found);

	return packing != NULL ? packing->state : NULL;
}

bool backup_packed_say(const char *path)
{
	char found[PATH_MAX];
	const struct packing *packing = find(path, found);

	if (packing == NULL)
		return false;
	char *from = quote_name(found), *dot = strrchr(found, '.');
	const bool has_suffix =
		dot != NULL && strcmp(dot, packing->suffix) == 0;

	if (has_suffix)
		*dot = '\0';
	char *to = quote_name(found);

	CHECK(from != NULL);
	CHECK(to != NULL);
	fprintf(stderr,
		"raftfs: %s: not read, because it is %s; unpack it first: %s "
		"<%s >%s%s\n",
		from, packing->state, packing->command, from, to,
		has_suffix && access(found, F_OK) != 0 ? "" : ".unpacked.tar");
	free(from);
	free(to);
	return true;
}
