/* Sends the pieces of a large append as deposits, several at once. */
#include "client/lib/append.h"

#include <sys/param.h>

#include "client/lib/session.h"

#define WIDTH 8u /* on their way at once */

/* After an error the call has ended. */
static enum rfs_err deposit_begin(struct raftfs *fs, struct call *call,
				  const struct change_write *write,
				  struct bytes data, bool is_followed)
{
	call_init(call, DISTRIBUTED_FS__FILE_OP__OP_WRITE);
	call->request.ino = write->ino;
	call->request.is_synced = write->is_synced;
	call->request.may_wait = write->is_synced && is_followed;
	call->request.flags = DISTRIBUTED_FS__WRITE_FLAG__WRITE_STORE;
	call->request.data =
		(ProtobufCBinaryData){data.bytes, (uint8_t *)data.data};
	const enum rfs_err err = session_begin(fs, call);

	if (err != RFS_ERR_OK)
		call_fini(call);
	return err;
}

static enum rfs_err deposit_end(struct raftfs *fs, struct call *call,
				struct writer *receipts)
{
	enum rfs_err err = session_end(fs, call);

	if (err == RFS_ERR_OK && call->request.data.len > 0) {
		const ProtobufCBinaryData *receipt = &call->reply->data;

		writer_put(receipts, receipt->data, receipt->len);
		if (receipt->len == 0 || receipts->bad)
			err = RFS_ERR_CORRUPT;
	}
	call_fini(call);
	return err;
}

/* An empty piece asks whether the node can do it. A retry sends one piece at a
 * time, because several may need too long on a slow link. */
enum rfs_err append_deposit(struct raftfs *fs, const struct change_write *write,
			    struct writer *receipts)
{
	const size_t width = write->is_retry ? 1 : WIDTH;
	struct bytes left = write->data;
	size_t begun = 0, ended = 0;
	struct call ring[WIDTH];
	enum rfs_err err =
		deposit_begin(fs, &ring[0], write, (struct bytes){0}, false);

	if (err == RFS_ERR_OK)
		err = deposit_end(fs, &ring[0], receipts);
	for (;;) {
		if (err == RFS_ERR_OK && left.bytes > 0 &&
		    begun - ended < width) {
			const struct bytes piece = {
				left.data,
				MIN(left.bytes, RAFTFS_WINDOW_BYTES)};

			err = deposit_begin(fs, &ring[begun % WIDTH], write,
					    piece,
					    piece.bytes < left.bytes &&
						    (begun + 1) % width != 0);
			begun += err == RFS_ERR_OK;
			left = (struct bytes){left.data + piece.bytes,
					      left.bytes - piece.bytes};
		} else if (ended < begun) {
			const enum rfs_err one = deposit_end(
				fs, &ring[ended++ % WIDTH], receipts);

			err = err != RFS_ERR_OK ? err : one;
		} else {
			return err;
		}
	}
}
