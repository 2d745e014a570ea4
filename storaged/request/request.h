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

/* The node's verdict on a client's release. Only UNKNOWN can still change. */
enum client_release {
	CLIENT_RELEASE_UNKNOWN,
	CLIENT_RELEASE_ADMITTED,
	CLIENT_RELEASE_TOO_OLD,
};

struct client {
	struct serve *serve;
	struct client *prev, *next;
	struct conn *conn; /* NULL after the connection has closed */
	struct command_user who;
	/* The text that is recorded with each session of this client, to say
	 * whose session it is. */
	char label[ACCESS_LABEL_BYTES];
	/* The export and rights of a remote client. NULL for a client on the
	 * unix socket, and for a guest (see is_guest). */
	struct remote *remote;
	/* The client is root on another node, and has authenticated with that
	 * node's key. */
	bool is_guest;
	/* For display: the client's node or section in raftfs.conf, its
	 * program, and its pid if it is local. */
	char via[CONFIG_NAME_MAX];
	char program[CONFIG_NAME_MAX];
	uint32_t pid;
	uint32_t peer_uid;
	enum client_release release;
	/* This is an additional connection of a client that also has a main
	 * connection. It is left out of the node's count of clients. */
	bool is_auxiliary;
	/* The client has successfully asked whether this node is up to date and
	 * healthy (FileRequest.if_well). A guest must do that before any other
	 * request. */
	bool has_passed_barrier;
	/* Rewrites each reply to a remote client. NULL for other clients. */
	void (*translate)(const struct request *request,
			  DistributedFs__FileReply *reply);
	/* Selected log entries by which a client can tell this cluster's log
	 * from a different one. Each answer to the client names the latest of
	 * them. */
	const struct landmarks *landmarks;
	/* Says whether the client has only ever seen this cluster and its
	 * present log. A client that has seen another cluster or log is
	 * refused, and this verdict then never changes. */
	enum landmarks_verdict verdict;
	/* number of requests that wait in foreign.c for `verdict` */
	uint32_t unsure_count;
	struct fair_queue *fair_queue;
	struct ticketing *ticketing;
	struct streams *streams;
	struct stream stream;
	/* points to a flag that runtime_fail() sets when the state is unusable
	 */
	const bool *daemon_failed;
	/* the inodes that the client has looked up, or NULL */
	struct reached *reached;
	/* The session that the client last named or was given, or 0. */
	uint64_t session;
	/* The client's last request said that it is a mount that buffers
	 * changes: it may have confirmed changes to programs that it has not
	 * sent yet. */
	bool buffers;
	/* The id of the client's last request with the flag
	 * FileRequest.awaits_streams. The flag says that a program waits for
	 * the client's writes with lower ids. The node normally delays writes
	 * in order to sync several together, but does not delay those. */
	uint64_t awaited_id;
	bool knows_of_stop;
	/* The client wants a notice when this node is "sick", that is, when it
	 * keeps requests waiting for too long. This field and fails_over are
	 * copied from FileRequest. */
	bool hears_sickness;
	bool fails_over;
	bool reports_load;
	bool knows_of_sickness;
	uint32_t refs; /* one for the connection, and one for each request */
	uint32_t requests;
	struct meter *meter;
	struct load *load;
	void (*count_load)(struct load *load, const struct request *request,
			   const DistributedFs__FileReply *reply);
	/* What the client's user consumes on this node, counted against the
	 * per-user limits. */
	struct share *share;
	/* Memory that the connection uses for partly received frames and unsent
	 * data (conn_events.held). */
	uint64_t held_bytes;
	/* The connection's byte count (conn_moved_bytes()) when the client was
	 * last seen to send or to read, and the raw time of that. */
	uint64_t moved_bytes;
	int64_t moved_raw_ns;
	/* The connection's byte count (conn_moved_bytes()) when
	 * serve_ask_for_load() last asked this mount to report its load. */
	uint64_t asked_at_bytes;
	/* A request has partly arrived, and the rest is awaited. */
	bool is_uploading;
	/* The session that the latest partly arrived request names. It is not
	 * checked yet. */
	uint64_t upload_session;
	/* bytes received from the client as of upload_raw_ns */
	uint64_t upload_bytes;
	/* Raw time at which the latest bytes of an incomplete request arrived;
	 * 0 if that was long ago. */
	int64_t upload_raw_ns;
	/* raw time at which the node last renewed upload_session for the client
	 */
	int64_t renewed_raw_ns;
	/* These fields describe the last "roll call" of upload_session: a log
	 * entry that asks the session's client to report its locks and open
	 * files. called_index is that entry's index. The other two were noted
	 * when this node first saw the entry. called_contact_ts_ns is the time
	 * of the session's last renewal. called_segments is the number of TCP
	 * segments that the client had sent. */
	uint64_t called_index;
	int64_t called_contact_ts_ns;
	uint32_t called_segments;
	/* raw time at which the client was last told that its data waits for a
	 * slow link (FileReply.slowed_ms) */
	int64_t slowed_raw_ns;
	/* raw time at which the client last reported which removed files it has
	 * open (OP_SETTLE) */
	int64_t settled_raw_ns;
	/* the frozen state of the tree that the client reads for a backup, or
	 * NULL */
	struct backup_view *view;
	/* The mount's last report of files that fail with EIO because changes
	 * were lost. Owned; NULL without a report. */
	struct stopped_files *stopped_files;
};

struct request {
	/* The request's entry in the fair queue. It must be first, because it
	 * is cast to its request. */
	struct turn turn;
	/* the module that carries out the request, for its callbacks */
	void *owner;
	struct client *client;
	DistributedFs__FileRequest *message; /* owned */
	/* The client's user; for a remote client, the user whom the request is
	 * for. */
	struct command_user who;
	/* The user whose right to read private past states of the tree is
	 * checked (core/snapshot/past_access.h). It is normally equal to `who`.
	 * If a mount with root's rights asks on behalf of a user, it is that
	 * user. */
	struct command_user reader;
	uint64_t root; /* for a remote client, the root inode of its export */
	/* For a remote client: the file is open, so its mode is not checked. */
	bool is_open;
	/* The answer may lack another session's unsent changes (H26). */
	bool shows_old;
	/* The request waits without a time limit, because this session has
	 * unsent changes of this inode (H25). Zero if it does not. */
	struct request_awaited {
		uint64_t session;
		uint64_t ino;
		/* The holder may soon let the request read (H27). This may be
		 * set without `session`. */
		bool may_show;
	} awaited;
	size_t bytes;
	/* memory that is charged to the user's limit for this request
	 * (admission.h) */
	uint64_t held_bytes;
	struct command *command; /* owned; set only for a change */
	uint32_t tries;
	/* An earlier attempt wrote this request's data to the nodes without a
	 * sync. The sync that was to follow has failed. */
	bool sync_failed;
	/* How a write's data reaches the nodes, for example inside the log
	 * entry or as chunks. */
	enum write_way way;
	/* The write's entry among the writes that are synced as a group
	 * (server/write_groups.h), or NULL. */
	struct streamed *streamed;
	/* Raw time at which the request first had to wait; 0 if it never had
	 * to. */
	int64_t waits_since_raw_ns;
	/* Raw times at which the upload of the write's chunks and the commit of
	 * its command began; 0 if not measured. core/copies/log_limit.h uses
	 * the durations to decide how much data may travel in the log. */
	int64_t upload_since_raw_ns, commit_since_raw_ns;
	/* The hash of each slice of a write whose data travels in the log.
	 * Owned. */
	uint8_t (*slice_hashes)[COMMAND_HASH_BYTES];
	struct metered metered;
	/* For a read of a past state, such as a snapshot: the bits of the inode
	 * number that say which state it is (common/pastino.h). They are taken
	 * from message->ino, and added to the inode numbers in the answer. */
	uint64_t moment_bits;
	/* For the reply's fields of the same names; see request_confirm(). */
	uint64_t snapshot_id;
	uint64_t snapshot_read_index;
};

/* Makes the reply tell a mount that it may cache the answer (V22). made_index
 * is the log index of the snapshot that is read, or 0 for the directories that
 * lead to snapshots. read_index is that of the state that answers. */
void request_confirm(struct request *request, uint64_t made_index,
		     uint64_t read_index);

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

/* Returns the largest number of directory entries that the answer to `asked`
 * may have. */
uint32_t request_entries_max(const DistributedFs__FileRequest *asked);

/* Drops one reference (client->refs). Dropping the last one frees the client.
 */
void request_release_client(struct client *client);

/* Tells the client that this request's data waits for a slow link, so that the
 * wait does not count against its time limit (FileReply.slowed_ms). Call it at
 * least once a second while the wait lasts. */
void request_tell_slowed(const struct request *request);

#endif
