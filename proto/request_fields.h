/* Fields of FileRequest that some ops borrow for another meaning.
 *
 * `offset` and `length` describe a file's content, and `cookie` is the position
 * in a listing. Any other value in these fields is set and read only here, or
 * for OP_SET_QUOTA in quota_request.h. The fields that these functions choose
 * are part of the protocol.
 */
#ifndef RAFTFS_PROTO_REQUEST_FIELDS_H
#define RAFTFS_PROTO_REQUEST_FIELDS_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/files.pb-c.h"

/* The shortest session timeout that a client can ask for. The client renews its
 * session after a third of the timeout. The rest must cover a leader that
 * stalls for 3 s without noticing it (GRACE_GAP_NS). */
#define REQUEST_SESSION_MIN_MS 6000u

/* OP_OPEN_SESSION: the session timeout that the client wants, in ms; 0 for the
 * node's session_timeout. The reply has the timeout that was granted. */
static inline void request_set_session_ms(DistributedFs__FileRequest *request,
					  uint64_t life_ms)
{
	request->length = life_ms;
}

static inline uint64_t
request_session_ms(const DistributedFs__FileRequest *request)
{
	return request->length;
}

/* OP_UNLINK, OP_RMDIR and OP_RENAME of root: the user for whom the rule of
 * sticky directories must hold; 0 for none. */
static inline void request_set_sticky_uid(DistributedFs__FileRequest *request,
					  uint32_t uid)
{
	request->cookie = uid;
}

static inline uint32_t
request_sticky_uid(const DistributedFs__FileRequest *request)
{
	return (uint32_t)request->cookie;
}

/* OP_WRITE and OP_WRITE_RANGES: whether the data comes from a memory mapping,
 * so that it may overdraw a quota. If base_version is not 0, the write fails
 * with CHANGED if another client has changed the file after that version. The
 * previous release ignores these fields, but would refuse new ones. */
static inline void request_set_mapped(DistributedFs__FileRequest *request,
				      bool is_mapped, uint64_t base_version)
{
	request->count = is_mapped;
	request->source_offset = base_version;
}

static inline bool request_is_mapped(const DistributedFs__FileRequest *request)
{
	return request->count != 0;
}

static inline uint64_t
request_base_version(const DistributedFs__FileRequest *request)
{
	return request->source_offset;
}

/* OP_SETTLE: the client has seen all removals of files up to this log index. If
 * it still has such a file open, it has already asked the cluster to keep that
 * file. */
static inline void
request_set_settled_index(DistributedFs__FileRequest *request,
			  uint64_t settled_index)
{
	request->cookie = settled_index;
}

static inline uint64_t
request_settled_index(const DistributedFs__FileRequest *request)
{
	return request->cookie;
}

/* OP_SNAPSHOT, OP_UNDO_POINT: the log index that an earlier OP_SYNC_POINT has
 * returned. */
static inline void request_set_sync_index(DistributedFs__FileRequest *request,
					  uint64_t sync_index)
{
	request->offset = sync_index;
}

static inline uint64_t
request_sync_index(const DistributedFs__FileRequest *request)
{
	return request->offset;
}

/* OP_LOCKS: the number (ticket) that identifies a lock request which may still
 * be waiting. */
static inline void request_set_lock_ticket(DistributedFs__FileRequest *request,
					   uint64_t ticket)
{
	request->cookie = ticket;
}

static inline uint64_t
request_lock_ticket(const DistributedFs__FileRequest *request)
{
	return request->cookie;
}

/* OP_PAGE: which shared memory page the client wants, as a PageKind. The value
 * is not checked here; a faulty client may send any number. */
static inline void request_set_page_kind(DistributedFs__FileRequest *request,
					 uint64_t kind)
{
	request->cookie = kind;
}

static inline uint64_t
request_page_kind(const DistributedFs__FileRequest *request)
{
	return request->cookie;
}

/* OP_BATCH: a batch carries changes that a mount has made locally, under its
 * exclusive right to some directories (a delegation). The value is the number
 * of changes sent under that delegation before this batch. */
static inline void request_set_parts_before(DistributedFs__FileRequest *request,
					    uint64_t parts_before)
{
	request->offset = parts_before;
}

static inline uint64_t
request_parts_before(const DistributedFs__FileRequest *request)
{
	return request->offset;
}

/* OP_CREATE: the directory delegation that the new file joins (FLAG_HELD). The
 * request then carries a batch of that delegation. 0 for any other request. */
static inline void request_set_joined_hold(DistributedFs__FileRequest *request,
					   uint64_t hold)
{
	request->flags |= DISTRIBUTED_FS__FILE_FLAG__FLAG_HELD;
	request->cookie = hold;
}

static inline uint64_t
request_joined_hold(const DistributedFs__FileRequest *request)
{
	return request->op == DISTRIBUTED_FS__FILE_OP__OP_CREATE &&
			       (request->flags &
				DISTRIBUTED_FS__FILE_FLAG__FLAG_HELD)
		       ? request->cookie
		       : 0;
}

/* OP_RESERVE: the room that a mount wants set aside in one quota, for changes
 * that it makes locally and sends later. */
struct request_need {
	/* The quota's number. If the request's `flags` is 1, this is a uid
	 * instead, and names that user's quota. */
	uint64_t quota;
	uint64_t bytes;
	uint64_t files;
};

static inline void request_set_need(DistributedFs__FileRequest *request,
				    struct request_need need)
{
	request->cookie = need.quota;
	request->offset = need.bytes;
	request->length = need.files;
}

static inline struct request_need
request_need(const DistributedFs__FileRequest *request)
{
	return (struct request_need){
		.quota = request->cookie,
		.bytes = request->offset,
		.files = request->length,
	};
}

/* OP_SET_WINDOW: for how long the cluster keeps past states of the file tree
 * (window_ns), and the time between those states (step_ns). */
struct request_window {
	int64_t window_ns; /* 0 to keep no past states */
	int64_t step_ns;
	uint64_t limit_bytes; /* only for OP_LIMITED_WINDOW */
};

static inline void request_set_window(DistributedFs__FileRequest *request,
				      struct request_window window)
{
	request->length = (uint64_t)window.window_ns;
	request->offset = (uint64_t)window.step_ns;
	request->cookie = window.limit_bytes;
}

static inline struct request_window
request_window(const DistributedFs__FileRequest *request)
{
	return (struct request_window){
		.window_ns = (int64_t)request->length,
		.step_ns = (int64_t)request->offset,
		.limit_bytes = request->cookie,
	};
}

/* OP_WATCH: asks for the changes that follow a position. The position is a log
 * index and the number of a change within that entry (`part`). wait_ms is how
 * long the node may wait for a new change. */
struct request_watch {
	uint64_t index;
	uint64_t part;
	uint32_t wait_ms;
};

static inline void request_set_watch(DistributedFs__FileRequest *request,
				     struct request_watch watch)
{
	request->cookie = watch.index;
	request->offset = watch.part;
	request->count = watch.wait_ms;
}

static inline struct request_watch
request_watch(const DistributedFs__FileRequest *request)
{
	return (struct request_watch){
		.index = request->cookie,
		.part = request->offset,
		.wait_ms = request->count,
	};
}

/* In REPORT_STOPS, a mount reports files whose calls fail because changes were
 * lost. Its data is a host name and up to this many paths, each ended by NUL.
 */
#define REQUEST_STOPS_PATHS_MAX	 8u
#define REQUEST_STOPS_TEXT_BYTES 384u /* the most bytes of each text */

/* A mount that fails after losing changes reports the reason as text. That text
 * may also say where the mount has saved the files that it could not send.
 * These words begin that part of the text. */
#define REQUEST_STOPS_UNSENT "; its unsent files "

/* Values for the field `flags` of REPORT_STOPS, a mount's report that it has
 * lost changes. If the whole mount fails with EIO, the value selects the advice
 * on how to repair the mount. */
enum request_repair {
	REQUEST_REPAIR_NONE = 0, /* the mount as a whole still works */
	REQUEST_REPAIR_BY_HAND = 1,
	REQUEST_REPAIR_UNIT = 2,    /* systemd has mounted it */
	REQUEST_REPAIR_VOLUME = 3,  /* a volume driver has mounted it */
	REQUEST_REPAIR_REMOUNT = 4, /* a remount revives it */
};

#endif
