/* Turns the peer ids in the cores' lines into names. */
#include "timesyncd/output/source_names.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "timesyncd/core/refclock.h"
#include "timesyncd/core/reference.h"
#include "timesyncd/tiers/sources.h"

#define WORD "node "

bool source_names_find(const char *line, struct source_mention *mention)
{
	for (const char *at = line; (at = strstr(at, WORD)) != NULL; at++) {
		char *end;
		const unsigned long id = strtoul(at + strlen(WORD), &end, 10);

		if (id < SOURCES_FIRST_RELAY_ID || id > UINT32_MAX)
			continue;
		*mention = (struct source_mention){.id = (uint32_t)id,
						   .start = (int)(at - line),
						   .end = (int)(end - line)};
		return true;
	}
	return false;
}

void source_names_of_reference(uint32_t id, const struct references_row *rows,
			       size_t count, char name[SOURCE_NAMES_BYTES])
{
	const struct references_row *row = rows;

	while (row < rows + count && row->id != id)
		row++;
	if (row == rows + count)
		snprintf(name, SOURCE_NAMES_BYTES, "a former reference");
	else if (id == REFERENCE_SYSTEM_ID)
		snprintf(name, SOURCE_NAMES_BYTES, "reference \"%s\"",
			 row->name);
	else if (id >= REFCLOCK_ID(0))
		snprintf(name, SOURCE_NAMES_BYTES, "reference clock %s",
			 row->name);
	else
		snprintf(name, SOURCE_NAMES_BYTES, "NTP server %s%s%s",
			 row->name, row->address[0] != '\0' ? " at " : "",
			 row->address);
}
