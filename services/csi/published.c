/* Keeps requests to publish in extended attributes that only root can use. */
#include "services/csi/published.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/xattr.h>

#include "services/csi/take.h"
#include "common/os/log.h"
#include "proto/arena.h"

#define VALUE_BYTES 4096

struct published_place {
	char dir[PATH_MAX], name[XATTR_NAME_MAX + 1];
};

static void find_place(const char *target, struct published_place *place)
{
	char copy[PATH_MAX];

	snprintf(copy, sizeof(copy), "%s", target);
	snprintf(place->name, sizeof(place->name), "trusted.raftfs.%s",
		 basename(copy));
	snprintf(place->dir, sizeof(place->dir), "%s", dirname(copy));
}

void published_save(const Csi__Publish *request)
{
	static const char *const keys[] = {CONTEXT_PATH, CONTEXT_MODES};
	Csi__Pair *pairs[sizeof(keys) / sizeof(*keys)];
	Csi__Publish kept = *request;
	struct published_place place;
	uint8_t value[VALUE_BYTES];

	kept.base.n_unknown_fields = 0;
	kept.n_context = 0;
	kept.context = pairs;
	for (size_t i = 0; i < sizeof(keys) / sizeof(*keys); i++) {
		Csi__Pair *pair = take_context_pair(
			request->context, request->n_context, keys[i]);

		if (pair != NULL)
			pairs[kept.n_context++] = pair;
	}
	find_place(request->target_path, &place);
	errno = E2BIG;
	if (protobuf_c_message_get_packed_size(&kept.base) > sizeof(value) ||
	    setxattr(place.dir, place.name, value,
		     protobuf_c_message_pack(&kept.base, value), 0) != 0)
		log_warn("%s gets no new mount if this one dies: cannot set an "
			 "extended attribute of its parent: %s",
			 request->target_path, strerror(errno));
}

Csi__Publish *published_load(const char *target)
{
	struct published_place place;
	uint8_t value[VALUE_BYTES];

	find_place(target, &place);
	const ssize_t bytes =
		getxattr(place.dir, place.name, value, sizeof(value));

	return bytes > 0 ? arena_unpack(&csi__publish__descriptor, value,
					(size_t)bytes)
			 : NULL;
}

void published_remove(const char *target)
{
	struct published_place place;

	find_place(target, &place);
	(void)removexattr(place.dir, place.name);
}
