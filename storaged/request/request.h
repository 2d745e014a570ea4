/* A client and its request, as all modules that answer requests see them. */
#ifndef RAFTFS_STORAGED_REQUEST_REQUEST_H
#define RAFTFS_STORAGED_REQUEST_REQUEST_H

#include "common/config/config.h"
#include "proto/conn.h"
#include "proto/files.pb-c.h"
#include "storaged/auth/access.h"
#include "storaged/core/command.h"
#include "storaged/core/copies/write_way.h"
#include "storaged/core/session/landmarks.h"
#include "storaged/core/streams.h"
#include "storaged/request/meters.h"
#include "storaged/auth/ticketing.h"
#include "storaged/auth/user_limits.h"
#include "storaged/auth/fair_queue.h"

struct request;

struct client {
	struct serve *serve;
	struct client *prev, *next;
	struct conn *conn; /* NULL after the connection has closed */
	struct command_user who;
	char label[ACCESS_LABEL_BYTES]; /* the label of the client's sessions */
	/* NULL for a client on the unix socket, and for a guest. */
	struct remote *remote;
	/* A guest is root on another node, and has proved that node's key. */
	bool is_guest;
	/* For display: the client's node or section in raftfs.conf, its
	 * program, and its pid if it is local. */
	char via[CONFIG_NAME_MAX];
	char program[CONFIG_NAME_MAX];
	uint32_t pid;
	uint32_t peer_uid;
	/* The client has another connection, and is counted by that one. */
	bool is_auxiliary;
	/* The client has passed the read barrier with FileRequest.if_well,
	 * which a guest must do first. */
	bool has_passed_barrier;
	/* Rewrites each reply to a remote client. NULL for other clients. */
	void (*translate)(const struct request *request,
			  DistributedFs__FileReply *reply);
	/* Each answer to the client names the latest of these landmarks. */
	const struct landmarks *landmarks;
	/* Whether the client belongs to this cluster. A foreign client stays
	 * foreign. */
	enum landmarks_verdict verdict;
	uint32_t unsure_count; /* requests that wait in foreign.c */
	struct fair_queue *fair_queue;
	struct ticketing *ticketing;
	struct streams *streams;
	struct stream stream;
	const bool *daemon_failed; /* as in runtime.h */
	struct reached *reached;   /* the inodes that it looked up, or NULL */
	/* The session that the client last named or was given, or 0. */
	uint64_t session;
	/* By its last request, the client is a mount that may have answered
	 * changes that it has not sent yet. */
	bool buffers;
	/* The id of the client's last request with awaits_streams. A program
	 * waits for all writes with a lower id. */
	uint64_t awaited_id;
	bool knows_of_stop;
	bool hears_sickness; /* this and the next: copied from FileRequest */
	bool fails_over;
	bool reports_load;
	bool knows_of_sickness;
	uint32_t refs; /* one for the connection, and one for each request */
	uint32_t requests;
	struct meter *meter;
	struct load *load;
	void (*count_load)(struct load *load, const struct request *request,
			   const DistributedFs__FileReply *reply);
	struct share *share; /* the usage counts of the client's user */
	/* buffered bytes, as conn_events.held counts them */
	uint64_t held_bytes;
	/* conn_moved_bytes() at moved_raw_ns, when the client was last seen to
	 * send or to read. */
	uint64_t moved_bytes;
	int64_t moved_raw_ns;
	/* conn_moved_bytes() at the last serve_ask_for_load(). */
	uint64_t asked_at_bytes;
	bool is_uploading; /* a request has arrived in part */
	/* The session that the latest partly arrived request names. It is not
	 * checked yet. */
	uint64_t upload_session;
	uint64_t upload_bytes; /* bytes received until upload_raw_ns */
	/* When an upload last made progress; 0 if that was long ago. */
	int64_t upload_raw_ns;
	int64_t renewed_raw_ns; /* when the node last renewed upload_session */
	/* The last roll call of upload_session: its log index, and two values
	 * from the time when the node saw the call. These are the session's
	 * last contact, and the count of received TCP segments. */
	uint64_t called_index;
	int64_t called_contact_ts_ns;
	uint32_t called_segments;
	int64_t slowed_raw_ns;	  /* when FileReply.slowed_ms was last sent */
	int64_t settled_raw_ns;	  /* when the client last sent OP_SETTLE */
	struct backup_view *view; /* the client's open backup view, or NULL */
	struct stopped_files *stopped_files; /* owned; or NULL */
};

struct request {
	struct turn turn; /* must be first: a turn is cast to its request */
	/* the module that carries out the request, for its callbacks */
	void *owner;
	struct client *client;
	DistributedFs__FileRequest *message; /* owned */
	/* The client's user; for a remote client, the user whom the request is
	 * for. */
	struct command_user who;
	/* Equal to `who`, or the user for whom a mount with root's rights asks.
	 * Only private moments check this user
	 * (core/snapshot/past_access.h). */
	struct command_user reader;
	uint64_t root; /* for a remote client, the root inode of its export */
	/* For a remote client: the file is open, so its mode is not checked. */
	bool is_open;
	size_t bytes;
	uint64_t held_bytes;	 /* counted in the user's share: admission.h */
	struct command *command; /* owned; set only for a change */
	uint32_t tries;
	/* The data was staged before, but its sync failed. */
	bool sync_failed;
	enum write_way way; /* how the data of a write travels */
	struct streamed *streamed; /* server/write_groups.h; or NULL */
	/* When the command first had to wait; 0 if it never had to. */
	int64_t waits_since_raw_ns;
	/* When the upload and the commit began, as measurements for
	 * core/copies/log_limit.h; 0 if not measured. */
	int64_t upload_since_raw_ns, commit_since_raw_ns;
	uint8_t (*slice_hashes)[COMMAND_HASH_BYTES]; /* owned, like `command` */
	struct metered metered;
	/* A read of the past: the bits that name its moment (common/pastino.h).
	 * They are taken from message->ino, and added to inodes in the answer.
	 */
	uint64_t moment_bits;
};

/* Each of the next functions answers a request, and frees it. All that the
 * reply points to is borrowed, and so is `reason`, which may be NULL. */
void request_reply(struct request *request, DistributedFs__FileReply *reply);
/* Like request_reply(), but reply->data lies in `block` (proto/block.h) and is
 * not copied. `block` may be NULL. */
void request_reply_in(struct request *request, DistributedFs__FileReply *reply,
		      void *block);
/* Like request_reply(), and passes a duplicate of `fd` unless `fd` is -1. */
void request_reply_fd(struct request *request, DistributedFs__FileReply *reply,
		      int fd);
/* Like request_reply_fd(), but returns false without ending the request if too
 * many descriptors are already on their way. */
bool request_try_reply_fd(struct request *request,
			  DistributedFs__FileReply *reply, int fd);
void request_fail(struct request *request, enum rfs_err err,
		  const char *reason);

/* The most names that a listing gives at once. */
uint32_t request_entries_max(const DistributedFs__FileRequest *asked);

/* Give up one of client->refs. The last one frees the client. */
void request_release_client(struct client *client);

/* Tell the client that its data makes slow progress: FileReply.slowed_ms. Call
 * it at least once a second meanwhile. */
void request_tell_slowed(const struct request *request);

#endif
