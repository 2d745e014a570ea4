/* Names an epoch. */
#include "common/epoch.h"

#include <inttypes.h>
#include <stdio.h>

const char *epoch_name(uint64_t epoch, char text[EPOCH_NAME_BYTES])
{
	if (epoch == EPOCH_UTC)
		snprintf(text, EPOCH_NAME_BYTES, "UTC");
	else
		snprintf(text, EPOCH_NAME_BYTES, "%" PRIu64, epoch);
	return text;
}
