/* Lists generations and their manifests, and downloads an archive. */
#include "client/cli/setup/shelf.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/socket.h>

#include "client/lib/control.h"
#include "common/check.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "proto/objects.pb-c.h"

#define ANSWER_NS	  (120 * NS_PER_SEC) /* objectd gives up sooner */
#define RANGE_BYTES	  (2u << 20)
#define GENERATION_DIGITS 16
#define AFTER_BYTES	  1025 /* S3's longest name */

_Static_assert(ARCHIVE_PART_BYTES % RANGE_BYTES == 0, "ranges lie in one part");

/* --- requests --- */

static enum rfs_err fail(struct shelf *shelf, enum rfs_err err, const char *why)
{
	snprintf(shelf->fault, sizeof(shelf->fault), "%s",
		 why[0] != '\0' ? why : rfs_err_text(err));
	return err;
}

static void free_reply(DistributedFs__ObjectReply *reply)
{
	distributed_fs__object_reply__free_unpacked(reply, NULL);
}

static enum rfs_err ask(struct shelf *shelf,
			const DistributedFs__ObjectRequest *request,
			DistributedFs__ObjectReply **out)
{
	const int64_t until_ns = clock_raw_ns() + ANSWER_NS;
	DistributedFs__ObjectReply *reply = NULL;
	struct bytes body;

	if (!control_send(&shelf->link, FRAME_OBJECT_REQUEST, &request->base,
			  until_ns) &&
	    !control_receive(&shelf->link, FRAME_OBJECT_REPLY, until_ns, &body))
		reply = distributed_fs__object_reply__unpack(NULL, body.bytes,
							     body.data);
	if (reply == NULL)
		return fail(shelf, RFS_ERR_CLOSED,
			    "raftfs-objectd does not answer");
	enum rfs_err err = (enum rfs_err)reply->err;

	if (err == RFS_ERR_OK && reply->data.len == request->bytes) {
		*out = reply;
		return RFS_ERR_OK;
	}
	err = fail(shelf, err ? err : RFS_ERR_IO, reply->reason);
	free_reply(reply);
	return err;
}

static enum rfs_err get(struct shelf *shelf, char *name, uint64_t offset,
			uint64_t bytes, DistributedFs__ObjectReply **reply)
{
	DistributedFs__ObjectRequest request =
		DISTRIBUTED_FS__OBJECT_REQUEST__INIT;

	request.op = DISTRIBUTED_FS__OBJECT_OP__OBJECT_GET;
	request.name = name;
	request.offset = offset;
	request.bytes = bytes;
	return ask(shelf, &request, reply);
}

/* Takes one name. It may set `after` to a later one, and skip so all before
 * that. */
typedef enum rfs_err visitor(struct shelf *shelf, const char *name,
			     char after[AFTER_BYTES]);

static enum rfs_err walk(struct shelf *shelf, const char *prefix,
			 visitor *visit)
{
	DistributedFs__ObjectRequest request =
		DISTRIBUTED_FS__OBJECT_REQUEST__INIT;
	DistributedFs__ObjectReply *reply = NULL;
	char after[AFTER_BYTES] = "";
	enum rfs_err err = RFS_ERR_OK;
	bool has_more = true;

	request.op = DISTRIBUTED_FS__OBJECT_OP__OBJECT_LIST;
	request.name = (char *)prefix;
	request.after = after;
	while (!err && has_more && !(err = ask(shelf, &request, &reply))) {
		bool has_moved = false;

		CHECK(reply != NULL);
		for (size_t i = 0; !err && i < reply->n_names; i++) {
			if (strcmp(reply->names[i], after) <= 0)
				continue;
			snprintf(after, sizeof(after), "%s", reply->names[i]);
			has_moved = true;
			err = visit(shelf, reply->names[i], after);
		}
		has_more = reply->has_more;
		if (has_more && !has_moved)
			err = fail(shelf, RFS_ERR_IO,
				   "the store's listing does not advance");
		free_reply(reply);
	}
	return err;
}

/* --- manifests --- */

static bool parse_generation(const char *name, uint64_t *generation)
{
	*generation = strtoull(name, NULL, 16);
	return strspn(name, "0123456789abcdef") == GENERATION_DIGITS &&
	       name[GENERATION_DIGITS] == '/';
}

static enum rfs_err add(struct shelf *shelf, const struct shelf_item *item)
{
	struct shelf_item *items;

	if (shelf->count == SHELF_ITEMS_MAX)
		return fail(shelf, RFS_ERR_FULL, "it has too many checkpoints");
	items = reallocarray(shelf->items, shelf->count + 1, sizeof(*items));
	if (items == NULL)
		return fail(shelf, RFS_ERR_NOMEM, "");
	shelf->items = items;
	items[shelf->count++] = *item;
	return RFS_ERR_OK;
}

static enum rfs_err visit_part(struct shelf *shelf, const char *name,
			       char after[AFTER_BYTES])
{
	struct shelf_item item = {.err = RFS_ERR_CORRUPT};
	struct archive *named = &item.archive, found;
	char manifest[OBJECT_NAME_BYTES];
	DistributedFs__ObjectReply *reply;

	(void)after;
	if (!parse_generation(name, &named->generation) ||
	    !object_name_parse(name, &named->id, &named->salt))
		return RFS_ERR_OK;
	archive_manifest_name(named, manifest);
	if (strcmp(name, manifest) != 0)
		return RFS_ERR_OK;
	const enum rfs_err err =
		get(shelf, manifest, 0, ARCHIVE_MANIFEST_BYTES, &reply);

	if (err == RFS_ERR_CORRUPT)
		return add(shelf, &item);
	if (err != RFS_ERR_OK) /* NOENT: a living cluster has just deleted it */
		return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
	item.err = archive_decode(
		(struct bytes){reply->data.data, reply->data.len}, &found);
	free_reply(reply);
	if (!item.err && (found.generation != named->generation ||
			  found.id != named->id || found.salt != named->salt))
		item.err = RFS_ERR_CORRUPT;
	if (!item.err)
		item.archive = found;
	return add(shelf, &item);
}

/* A generation may have millions of data objects; they are skipped. */
static enum rfs_err visit_generation(struct shelf *shelf, const char *name,
				     char after[AFTER_BYTES])
{
	char prefix[OBJECT_NAME_BYTES], last[OBJECT_NAME_BYTES];
	uint64_t generation;

	if (!parse_generation(name, &generation))
		return RFS_ERR_OK;
	object_name_in(last, generation, OBJECT_NAME_IDENTITY);
	if (strcmp(name, last) > 0)
		return RFS_ERR_OK;
	strcpy(after, last);
	object_name_in(prefix, generation, OBJECT_NAME_CHECKPOINTS);
	return walk(shelf, prefix, visit_part);
}

static int compare(const void *left, const void *right)
{
	const struct archive *a = &((const struct shelf_item *)left)->archive;
	const struct archive *b = &((const struct shelf_item *)right)->archive;

	if (a->generation != b->generation)
		return a->generation < b->generation ? -1 : 1;
	return a->id > b->id ? -1 : a->id < b->id;
}

enum rfs_err shelf_open(struct shelf *shelf, const char *config)
{
	static const char *const argv[] = {"raftfs-objectd", "--serve-fd",
					   ONESHOT_SOCKET,   "-c",
					   ONESHOT_CONFIG,   NULL};

	link_init(&shelf->link);
	if (!oneshot_start(&(struct oneshot){.argv = argv, .config = config},
			   &shelf->objectd))
		return fail(shelf, RFS_ERR_IO, "raftfs-objectd does not start");
	shelf->link.fd = shelf->objectd.fd;
	shelf->objectd.fd = -1;
	(void)fcntl(shelf->link.fd, F_SETFL, O_NONBLOCK);
	const enum rfs_err err = walk(shelf, "", visit_generation);

	if (shelf->count > 0)
		qsort(shelf->items, shelf->count, sizeof(*shelf->items),
		      compare);
	return err;
}

void shelf_close(struct shelf *shelf)
{
	if (shelf->objectd.pid != 0) {
		link_fini(&shelf->link);
		(void)helper_end(&shelf->objectd);
	}
	free(shelf->items);
	*shelf = (struct shelf){.count = 0};
}

/* --- content --- */

static bool send_all(int fd, const uint8_t *data, size_t bytes)
{
	while (bytes > 0) {
		const ssize_t sent = send(fd, data, bytes, MSG_NOSIGNAL);

		if (sent <= 0)
			return false;
		data += sent;
		bytes -= (size_t)sent;
	}
	return true;
}

enum rfs_err shelf_copy(struct shelf *shelf, const struct archive *archive,
			bool with_content, int fd)
{
	uint8_t manifest[ARCHIVE_MANIFEST_BYTES];
	char name[OBJECT_NAME_BYTES];
	DistributedFs__ObjectReply *reply;

	archive_encode(archive, manifest);
	bool goes_on = send_all(fd, manifest, sizeof(manifest)) && with_content;

	for (uint64_t at = 0; goes_on && at < archive->bytes;
	     at += RANGE_BYTES) {
		archive_part_name(archive, at / ARCHIVE_PART_BYTES, name);
		const enum rfs_err err =
			get(shelf, name, at % ARCHIVE_PART_BYTES,
			    MIN(archive->bytes - at, RANGE_BYTES), &reply);

		if (err != RFS_ERR_OK)
			return err == RFS_ERR_NOENT ? RFS_ERR_CORRUPT : err;
		goes_on = send_all(fd, reply->data.data, reply->data.len);
		free_reply(reply);
	}
	return RFS_ERR_OK;
}
