/* One byte under one key. */
#include "storaged/disk/format.h"

#include "storaged/core/command.h"

static const uint8_t key_image[] = {FORMAT_KEY};
static const struct bytes key = {key_image, sizeof(key_image)};

uint32_t format_load(struct kv *kv)
{
	struct bytes value;

	if (kv_get(kv, key, &value) != RFS_ERR_OK || value.bytes != 1)
		return 0;
	return value.data[0];
}

void format_note(struct kv *kv, struct bytes command, uint32_t *newest)
{
	uint8_t format = command_format(command);

	if (format <= *newest)
		return;
	kv_put(kv, key, (struct bytes){&format, 1});
	*newest = format;
}
