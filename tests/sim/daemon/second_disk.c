/* A wrong mount is another path in the configuration. So the invariants still
 * find the chunks of the right disk. workers.c makes a disk hang. */
#include "tests/sim/daemon/second_disk.h"

#include <unistd.h>

#include "common/check.h"
#include "common/config/chunk_label.h"
#include "storaged/storaged.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/phases.h"

#define STRANGER 99u /* the owner and node of a foreign label */

/* The wrong mount, or the image. */
static const char *aside_of(const struct node *node, char path[CONFIG_PATH_MAX])
{
	snprintf(path, CONFIG_PATH_MAX, "%s.aside",
		 daemon_of(node)->volume.path);
	return path;
}

void second_disk_configure(const struct node *node, struct config *config)
{
	const struct daemon *daemon = daemon_of(node);

	if (daemon->second_disk.fault == SECOND_DISK_UNMOUNTED ||
	    daemon->second_disk.fault == SECOND_DISK_FOREIGN)
		aside_of(node, config->chunk_dir);
	else
		snprintf(config->chunk_dir, sizeof(config->chunk_dir), "%s",
			 daemon->volume.chunk_dir);
}

bool second_disk_is_out(const struct node *node)
{
	const struct storaged *s = daemon_of(node)->storaged;

	return s && chunks_are_out(s->chunks);
}

void second_disk_started(const struct node *node)
{
	struct daemon *daemon = daemon_of(node);
	struct second_disk *disk = &daemon->second_disk;

	disk->is_open = daemon->storaged && !second_disk_is_out(node);
	if (!disk->is_open)
		return;
	const struct id_spans *unproven =
		&packs_note(daemon->storaged->packs)->unproven;

	/* A later image of both disks makes them agree again. */
	if (disk->went_back_ns != 0 &&
	    disk->went_back_ns == daemon->volume.damaged_ns &&
	    !(id_spans_has(unproven, 1) &&
	      id_spans_has(unproven, MACHINE_CHUNK_INLINE | 1)))
		world_violate(node->world, node->id, "disk-doubted",
			      "trusts its note, and a disk has gone back");
	disk->opened_ns = node->world->now_ns;
	disk->went_back_ns = 0;
}

static void stop_storaged(struct node *node)
{
	node_crash(node->world, node, 1u << PROC_STORAGED,
		   world_between(node->world, 1, NS_PER_SEC));
}

static void mount_wrongly(const char *path, bool is_foreign)
{
	const struct chunk_label label = {.owner = STRANGER, .node = STRANGER};

	volume_make_chunk_dir(path, is_foreign);
	if (is_foreign)
		CHECK(chunk_label_store(path, CHUNK_LABEL_FILE, &label) ==
		      RFS_ERR_OK);
}

void second_disk_begin_fault(struct node *node, enum second_disk_fault fault)
{
	static const char *const stories[] = {
		[SECOND_DISK_HANGS] = "hangs",
		[SECOND_DISK_UNMOUNTED] = "is not mounted",
		[SECOND_DISK_FOREIGN] = "is that of another node",
		[SECOND_DISK_DIES] = "dies",
		[SECOND_DISK_GOES_BACK] = "will go back to this moment",
		[SECOND_DISK_STAYS_AHEAD] = "will be newer than data_dir",
	};
	struct daemon *daemon = daemon_of(node);
	char path[CONFIG_PATH_MAX];

	world_cover(node->world, COVER_CHUNK_DISK_FAULTS);
	world_trace(node->world, node->id, "its chunk disk %s", stories[fault]);
	daemon->second_disk.fault = fault;
	daemon->second_disk.begun_ns = node->world->now_ns;
	if (fault == SECOND_DISK_DIES) {
		snprintf(path, sizeof(path), "%s/" CHUNK_LABEL_FILE,
			 daemon->volume.chunk_dir);
		unlink(path);
	} else if (fault > SECOND_DISK_DIES) {
		stop_storaged(node);
		volume_save(&daemon->volume, aside_of(node, path));
	} else if (fault != SECOND_DISK_HANGS) {
		stop_storaged(node);
		mount_wrongly(aside_of(node, path),
			      fault == SECOND_DISK_FOREIGN);
	}
}

static void check_untouched(const struct node *node, const char *path)
{
	struct chunk_label label;

	if (chunk_label_dir_has(path, CHUNK_LABEL_CHUNKS) ||
	    (chunk_label_load(path, CHUNK_LABEL_FILE, &label) == RFS_ERR_OK &&
	     label.node != STRANGER))
		world_violate(node->world, node->id, "disk-untouched",
			      "has written to a disk that is not its own");
}

static void put_back(struct node *node, const char *image, const char *name)
{
	struct daemon *daemon = daemon_of(node);
	struct second_disk *disk = &daemon->second_disk;

	/* The image may be of a disk that was replaced since. */
	if (daemon->volume.damaged_ns >= disk->begun_ns)
		return;
	volume_put_back_part(&daemon->volume, node->world, image, name);
	if (disk->opened_ns > disk->begun_ns)
		disk->went_back_ns = node->world->now_ns;
}

void second_disk_end_fault(struct node *node)
{
	struct world *world = node->world;
	struct second_disk *disk = &daemon_of(node)->second_disk;
	struct volume *volume = &daemon_of(node)->volume;
	const enum second_disk_fault fault = disk->fault;
	char path[CONFIG_PATH_MAX];

	world_trace(world, node->id, "the fault of its chunk disk ends");
	disk->fault = SECOND_DISK_WELL;
	if (fault == SECOND_DISK_HANGS)
		return;
	stop_storaged(node);
	aside_of(node, path);
	if (fault < SECOND_DISK_DIES)
		check_untouched(node, path);
	else if (fault == SECOND_DISK_DIES)
		volume_replace_chunk_dir(volume, world);
	else
		put_back(node, path,
			 fault == SECOND_DISK_GOES_BACK ? VOLUME_CHUNK_DIR
							: "storaged");
	phases_inspect_soon(world);
}
