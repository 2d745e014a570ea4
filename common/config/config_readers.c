/* raft.readers: "all", "none", or nodes by name or id. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/config/config.h"
#include "common/value.h"

/* 0: neither a node of this configuration nor an id. */
static uint32_t node_id(const struct config *config, const char *word)
{
	uint64_t id;

	for (uint32_t i = 0; i < config->node_count; i++)
		if (strcmp(config->nodes[i].name, word) == 0)
			return config->nodes[i].id;
	return value_parse_digits(word, 10, &id) == RFS_ERR_OK && id <= 1000000
		       ? (uint32_t)id
		       : 0;
}

bool config_readers(const struct config *config, struct config_readers *readers)
{
	char copy[sizeof(config->raft.readers)];
	char *rest = copy;
	char *word;

	*readers = (struct config_readers){0};
	readers->all = strcmp(config->raft.readers, "all") == 0;
	if (readers->all || strcmp(config->raft.readers, "none") == 0)
		return true;
	snprintf(copy, sizeof(copy), "%s", config->raft.readers);
	while ((word = strtok_r(rest, " ,\t", &rest)) != NULL) {
		if (readers->count == CONFIG_NODES_MAX)
			return false;
		readers->ids[readers->count] = node_id(config, word);
		if (readers->ids[readers->count++] == 0)
			return false;
	}
	return readers->count > 0;
}
