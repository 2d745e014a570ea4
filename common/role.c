/* The names of roles, and the rule for a set of voters. */
#include "common/role.h"

#include <strings.h>

static const char *const names[ROLE_COUNT] = {
	[ROLE_DATA] = "data",
	[ROLE_WITNESS] = "witness",
	[ROLE_KEEP_ALL] = "keep-all",
};

const char *role_name(uint32_t role)
{
	return role < ROLE_COUNT ? names[role] : "unknown";
}

bool role_parse(const char *name, enum role *role)
{
	for (uint32_t i = 0; i < ROLE_COUNT; i++) {
		if (strcasecmp(name, names[i]) == 0) {
			*role = (enum role)i;
			return true;
		}
	}
	return false;
}

bool role_set_is_sound(uint32_t data_count, uint32_t witness_count)
{
	return witness_count <= (data_count + witness_count) / 2;
}
