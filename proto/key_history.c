/* Signs, stores and follows renewals of a key. */
#include "proto/key_history.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/os/directory.h"

_Static_assert(sizeof(struct key_renewal) == 128, "it is stored and sent");

/* The purpose sets it apart from all else that a node signs. */
struct statement {
	char purpose[32];
	uint8_t to[KEY_PUBLIC_BYTES];
};

static struct statement statement_of(const uint8_t to[KEY_PUBLIC_BYTES])
{
	struct statement statement = {.purpose = "raftfs key renewal 1"};

	memcpy(statement.to, to, sizeof(statement.to));
	return statement;
}

static bool same_key(const uint8_t *a, const uint8_t *b)
{
	return memcmp(a, b, KEY_PUBLIC_BYTES) == 0;
}

static bool is_signed(const struct key_renewal *renewal)
{
	const struct statement statement = statement_of(renewal->to);

	return keys_verify(renewal->from, &statement, sizeof(statement),
			   renewal->signature) == RFS_ERR_OK;
}

void key_history_load(const char *key_file, struct key_history *history)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s." KEY_HISTORY_ENDING, key_file);
	FILE *in = fopen(path, "re");

	history->count = 0;
	if (in == NULL)
		return;
	history->count = fread(history->renewals, sizeof(struct key_renewal),
			       KEY_HISTORY_MAX, in);
	fclose(in);
}

int key_history_save(const char *key_file, const struct key_history *history)
{
	const struct bytes image = key_history_image(history);
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s." KEY_HISTORY_ENDING, key_file);
	if (directory_replace_file(path, image.data, image.bytes) != 0)
		return -1;
	return chmod(path, 0644); /* raftd may run as another user */
}

void key_history_add(struct key_history *history, const struct node_key *from,
		     const uint8_t to[KEY_PUBLIC_BYTES])
{
	const struct statement statement = statement_of(to);
	struct key_renewal *all = history->renewals;

	if (key_history_leads(key_history_image(history), from->public_key, to))
		return;
	if (history->count == KEY_HISTORY_MAX)
		memmove(all, all + 1, --history->count * sizeof(*all));
	struct key_renewal *renewal = &all[history->count++];

	memcpy(renewal->from, from->public_key, sizeof(renewal->from));
	memcpy(renewal->to, to, sizeof(renewal->to));
	keys_sign(from, &statement, sizeof(statement), renewal->signature);
}

struct bytes key_history_image(const struct key_history *history)
{
	return (struct bytes){(const uint8_t *)history->renewals,
			      history->count * sizeof(struct key_renewal)};
}

/* It walks backwards, because an abandoned rekey leaves a dead end. */
bool key_history_leads(struct bytes image,
		       const uint8_t known[KEY_PUBLIC_BYTES],
		       const uint8_t present[KEY_PUBLIC_BYTES])
{
	const struct key_renewal *all = (const void *)image.data;
	const uint8_t *key = present;

	for (size_t i = image.bytes / sizeof(*all);
	     i-- > 0 && !same_key(key, known);)
		if (same_key(all[i].to, key) && is_signed(&all[i]))
			key = all[i].from;
	return same_key(key, known);
}
