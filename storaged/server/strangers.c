/* Keeps a connection and its hello until the barrier answers. */
#include "storaged/server/strangers.h"

#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "storaged/request/remote.h"

/* Any host can connect, so both are small. */
#define STRANGERS_MAX	64u
#define FRAME_BYTES_MAX 64u

struct stranger {
	struct strangers *all;
	struct conn *conn; /* NULL: it has left */
	struct frame hello;
	uint8_t body[FRAME_BYTES_MAX];
};

static void on_closed(struct conn *conn, void *ctx, enum rfs_err why)
{
	struct stranger *stranger = ctx;

	(void)conn;
	(void)why;
	stranger->conn = NULL;
}

/* A client sends nothing before its welcome. */
static void on_frame(struct conn *conn, void *ctx, const struct frame *frame)
{
	(void)frame;
	on_closed(conn, ctx, RFS_ERR_INVALID);
	conn_close(conn);
}

/* After CLOSED, clients of all releases try again. */
static void put_off(const struct strangers *all, struct conn *conn)
{
	remote_welcome(all->rt, conn, NULL, RFS_ERR_CLOSED,
		       "it does not know this client, but it is behind or "
		       "without a majority");
	conn_close(conn);
}

static void on_passed(void *ctx, enum rfs_err err)
{
	struct stranger *stranger = ctx;
	struct strangers *all = stranger->all;
	struct conn *conn = stranger->conn;

	if (conn != NULL && err != RFS_ERR_OK)
		put_off(all, conn);
	else if (conn != NULL && !all->decide(all->ctx, conn, &stranger->hello))
		conn_close(conn);
	all->count--;
	free(stranger);
}

void strangers_take(struct strangers *strangers, struct conn *conn,
		    const struct frame *hello)
{
	static const struct conn_events events = {.frame = on_frame,
						  .closed = on_closed};

	if (strangers->count == STRANGERS_MAX) {
		put_off(strangers, conn);
		return;
	}
	struct stranger *stranger = malloc(sizeof(*stranger));

	CHECK(stranger != NULL);
	*stranger = (struct stranger){
		.all = strangers,
		.conn = conn,
		.hello = {.type = hello->type, .body = stranger->body}};
	if (hello->body_bytes > 0 && hello->body_bytes <= FRAME_BYTES_MAX) {
		memcpy(stranger->body, hello->body, hello->body_bytes);
		stranger->hello.body_bytes = hello->body_bytes;
	}
	strangers->count++;
	conn_hand_over(conn, SIZE_MAX, &events, stranger);
	conn_limit_frames(conn, FRAME_BYTES_MAX);
	read_barrier_pass_patiently(strangers->read_barrier, NULL, on_passed,
				    stranger);
}
