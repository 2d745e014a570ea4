/* Descriptions of snapshots, and the note on disk of the newest one. */
#include "raftd/transfer_state.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/check.h"
#include "raftd/convert.h"

struct note {
	struct work work; /* first: the work is its note's */
	struct transfer *transfer;
	struct snapfile_meta meta;
	transfer_noted *noted;
	enum rfs_err err;
};

void transfer_meta_to_wire(const struct snapfile_meta *meta,
			   uint8_t window[RAFT_WINDOW_BYTES_MAX],
			   DistributedFs__SnapshotMeta *wire)
{
	convert_meta(&meta->at, wire);
	wire->bytes = meta->bytes;
	wire->sha256.data = (uint8_t *)meta->sha256;
	wire->sha256.len = sizeof(meta->sha256);
	wire->membership.data = (uint8_t *)meta->membership;
	wire->membership.len = meta->membership_bytes;
	wire->window.data = window;
	wire->window.len = raft_window_encode(&meta->window, window);
}

bool transfer_meta_from_wire(const DistributedFs__SnapshotMeta *wire,
			     struct snapfile_meta *meta)
{
	convert_parse_meta(wire, &meta->at);
	meta->bytes = wire->bytes;
	if (wire->index == 0 || wire->sha256.len != sizeof(meta->sha256))
		return false;
	memcpy(meta->sha256, wire->sha256.data, sizeof(meta->sha256));
	memset(&meta->window, 0, sizeof(meta->window));
	if (wire->window.len > 0 &&
	    raft_window_decode(wire->window.data, wire->window.len,
			       &meta->window) != RFS_ERR_OK)
		return false;
	return snapfile_set_membership(meta, wire->membership.data,
				       wire->membership.len) == RFS_ERR_OK;
}

const char *transfer_node_name(const struct transfer *transfer, uint32_t node)
{
	return roster_name(transfer->roster, node);
}

bool transfer_is_connected(const struct transfer *transfer, uint32_t node)
{
	const char *refused;
	bool connected;

	peers_get_status(transfer->peers, node, &connected, &refused);
	return connected;
}

struct closing {
	struct work work; /* first */
	int fd;
};

static void close_file(struct work *work)
{
	close(((struct closing *)work)->fd);
}

static void free_closing(struct work *work)
{
	free(work);
}

void transfer_close(struct transfer *transfer, int fd)
{
	struct closing *closing =
		transfer->bulk_worker != NULL ? malloc(sizeof(*closing)) : NULL;

	if (closing == NULL) {
		close(fd);
		return;
	}
	*closing =
		(struct closing){{.run = close_file, .done = free_closing}, fd};
	work_submit(transfer->bulk_worker, &closing->work);
}

void transfer_take_newest(struct transfer *transfer,
			  const struct snapfile_meta *meta, int fd)
{
	if (meta->at.index == transfer->useless_index && fd >= 0) {
		close(fd); /* offered again, and no better */
		return;
	}
	if (transfer->newest_fd >= 0)
		transfer_close(transfer, transfer->newest_fd);
	transfer->newest = *meta;
	transfer->newest_fd = fd;
}

static void write_note(struct work *work)
{
	struct note *note = (struct note *)work;

	note->err = snapfile_save_meta(note->transfer->meta_path, &note->meta);
}

static void note_written(struct work *work)
{
	struct note *note = (struct note *)work;

	if (note->err == RFS_ERR_OK)
		note->transfer->noted = note->meta;
	note->noted(note->transfer, &note->meta, note->err);
	free(note);
}

void transfer_note(struct transfer *transfer, const struct snapfile_meta *meta,
		   transfer_noted *noted)
{
	struct note *note = calloc(1, sizeof(*note));

	CHECK(note != NULL);
	*note = (struct note){.work = {.run = write_note, .done = note_written},
			      .transfer = transfer,
			      .meta = *meta,
			      .noted = noted};
	transfer->noting_index = meta->at.index;
	work_submit(transfer->worker, &note->work);
}
