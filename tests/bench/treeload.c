/* Imports small files as fast as a node takes them: by the native protocol,
 * from one thread, with many requests under way.
 *
 *	treeload SOCKET FILES BYTES INODE...
 *
 * Each directory INODE in turn gets FILES files of BYTES bytes, all different.
 * Exits with 1 if a request fails.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/units.h"
#include "common/version.h"
#include "proto/address.h"
#include "proto/conn.h"
#include "proto/dispatch.h"
#include "proto/files.pb-c.h"

#define WINDOW	       256u
#define FILE_BYTES_MAX 65536u

/* The number of a file, from 1, is also the id and the seq of its request. */
struct import {
	struct conn *conn;
	char **dirs;
	uint64_t files_per_dir;
	uint64_t file_count;
	size_t file_bytes;
	uint64_t session;
	uint64_t next;
	uint64_t oldest; /* without an answer */
	bool is_answered[WINDOW];
	uint8_t data[FILE_BYTES_MAX];
};

static void put_file(struct import *import, uint64_t number)
{
	DistributedFs__FileRequest put = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	char name[32];

	snprintf(name, sizeof(name), "file-%011" PRIu64, number);
	memcpy(import->data, &number, sizeof(number));
	put.op = DISTRIBUTED_FS__FILE_OP__OP_PUT;
	put.session = import->session;
	put.id = put.seq = number;
	put.acked_below = import->oldest;
	put.ino = strtoull(import->dirs[(number - 1) / import->files_per_dir],
			   NULL, 10);
	put.name = (ProtobufCBinaryData){strlen(name), (uint8_t *)name};
	put.mode = 0644;
	put.data = (ProtobufCBinaryData){import->file_bytes, import->data};
	CHECK(conn_send(import->conn, FRAME_FILES_REQUEST, &put.base, -1) ==
	      RFS_ERR_OK);
}

static void on_reply(void *ctx, void *message)
{
	const DistributedFs__FileReply *reply = message;
	struct import *import = ctx;

	if (reply->err != RFS_ERR_OK) {
		fprintf(stderr, "treeload: %s\n", reply->reason);
		exit(1);
	}
	if (reply->id == 0)
		return;
	if (import->session == 0)
		import->session = reply->session;
	else
		import->is_answered[reply->id % WINDOW] = true;
	while (import->is_answered[import->oldest % WINDOW])
		import->is_answered[import->oldest++ % WINDOW] = false;
	if (import->oldest > import->file_count)
		exit(0);
	while (import->next <= import->file_count &&
	       import->next < import->oldest + WINDOW)
		put_file(import, import->next++);
}

static void on_frame(struct conn *conn, void *ctx, const struct frame *frame)
{
	static const struct dispatch handlers[] = {
		DISPATCH(FRAME_FILES_REPLY, file_reply, on_reply),
		DISPATCH_END,
	};

	(void)conn;
	CHECK(dispatch_frame(handlers, ctx, frame) == RFS_ERR_OK);
}

static void on_closed(struct conn *conn, void *ctx, enum rfs_err why)
{
	(void)conn;
	(void)ctx;
	fprintf(stderr, "treeload: %s\n", rfs_err_text(why));
	exit(1);
}

int main(int argc, char **argv)
{
	static const struct conn_events events = {.frame = on_frame,
						  .closed = on_closed};
	static struct import import = {.next = 1, .oldest = 1};
	DistributedFs__FileRequest open = DISTRIBUTED_FS__FILE_REQUEST__INIT;

	if (argc >= 5) {
		import.files_per_dir = strtoull(argv[2], NULL, 10);
		import.file_bytes = strtoull(argv[3], NULL, 10);
		import.dirs = argv + 4;
		import.file_count = import.files_per_dir * (uint64_t)(argc - 4);
	}
	if (import.file_count == 0 || import.file_bytes > FILE_BYTES_MAX) {
		fprintf(stderr,
			"usage: treeload SOCKET FILES BYTES INODE...\n");
		return 2;
	}
	struct ev_loop *loop = ev_default_loop(EVFLAG_AUTO);
	const int fd = address_connect(argv[1]);

	CHECK(loop != NULL && fd >= 0);
	arc4random_buf(import.data, sizeof(import.data));
	import.conn = conn_adopt(loop, fd, 64 * MIB, &events, &import);
	CHECK(import.conn != NULL);
	open.op = DISTRIBUTED_FS__FILE_OP__OP_OPEN_SESSION;
	open.id = 1;
	open.release = RAFTFS_VERSION;
	CHECK(conn_send(import.conn, FRAME_FILES_REQUEST, &open.base, -1) ==
	      RFS_ERR_OK);
	ev_run(loop, 0);
	return 1;
}
