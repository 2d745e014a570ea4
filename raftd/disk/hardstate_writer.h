/* Writes term and vote to the disk without blocking the event loop. A dedicated
 * thread does that, so a vote waits neither for the log nor for snapshots. */
#ifndef RAFTFS_RAFTD_DISK_HARDSTATE_WRITER_H
#define RAFTFS_RAFTD_DISK_HARDSTATE_WRITER_H

#include <ev.h>
#include <stdbool.h>

#include "raftd/disk/hardstate.h"

struct hardstate_writer;

/* Called on the loop when the state given to hardstate_writer_begin() is
 * durable. */
typedef void hardstate_written(void *ctx);

/* file is borrowed for the writer's life. Returns NULL if no thread or memory
 * is available (logged). */
struct hardstate_writer *hardstate_writer_new(struct ev_loop *ev,
					      struct hardstate_file *file,
					      hardstate_written *written,
					      void *ctx);

/* Begins to write a copy of state. Do not call it again before the `written`
 * callback has run. On a full disk, the write is repeated until there is room.
 * Any other failure ends the process, because the disk's content is then
 * unknown. */
void hardstate_writer_begin(struct hardstate_writer *writer,
			    const struct hardstate *state);

/* True while a write waits for room on the disk. */
bool hardstate_writer_is_full(const struct hardstate_writer *writer);

/* Waits for a write that has begun, and frees the writer, which may be NULL.
 * The `written` callback is not called. */
void hardstate_writer_free(struct hardstate_writer *writer);

#endif
