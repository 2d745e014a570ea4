/* Prints and parses the names of objects. */
#include "proto/object_name.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS 16

void object_name_in(char name[OBJECT_NAME_BYTES], uint64_t generation,
		    const char *what)
{
	snprintf(name, OBJECT_NAME_BYTES, "%016" PRIx64 "/%s", generation,
		 what);
}

void object_name_of(char name[OBJECT_NAME_BYTES], uint64_t generation,
		    bool is_checkpoint, uint64_t id, uint64_t salt)
{
	snprintf(name, OBJECT_NAME_BYTES,
		 "%016" PRIx64 "/%s%016" PRIx64 "-%016" PRIx64 "%s", generation,
		 is_checkpoint ? OBJECT_NAME_CHECKPOINTS : OBJECT_NAME_DATA, id,
		 salt, is_checkpoint ? "/" : "");
}

static bool is_number(const char *text)
{
	return strspn(text, "0123456789abcdef") == DIGITS;
}

bool object_name_parse(const char *name, uint64_t *id, uint64_t *salt)
{
	const char *at = is_number(name) && name[DIGITS] == '/'
				 ? strchr(name + DIGITS + 1, '/')
				 : NULL;

	if (at == NULL || !is_number(at + 1) || at[1 + DIGITS] != '-' ||
	    !is_number(at + 2 + DIGITS))
		return false;
	*id = strtoull(at + 1, NULL, 16);
	*salt = strtoull(at + 2 + DIGITS, NULL, 16);
	return true;
}
