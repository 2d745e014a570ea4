/* A client and its request, as all modules that answer requests see them. */
#ifndef RAFTFS_STORAGED_REQUEST_REQUEST_H
#define RAFTFS_STORAGED_REQUEST_REQUEST_H

#include "common/config/config.h"
#include "proto/conn.h"
#include "proto/files.pb-c.h"
#include "storaged/auth/access.h"
#include "storaged/core/command.h"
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
	struct conn *conn; /* NULL: gone */
	struct command_user who;
	char label[ACCESS_LABEL_BYTES]; /* of its sessions */
	struct remote *remote; /* NULL: on the unix socket, or a guest */
	/* A guest is root on another node, and has proved that node's key. */
	bool is_guest;
	/* For people: its node or client section, program, and local pid. */
	char via[CONFIG_NAME_MAX];
	char program[CONFIG_NAME_MAX];
	uint32_t pid;
	uint32_t peer_uid;
	bool is_auxiliary;	 /* as in FileRequest */
	bool has_passed_barrier; /* by FileRequest.if_well */
	/* Rewrites each reply to a remote client; else NULL. */
	void (*translate)(const struct request *request,
			  DistributedFs__FileReply *reply);
	const struct landmarks *landmarks; /* its answers name the latest */
	enum landmarks_verdict verdict;	   /* a foreign client stays so */
	uint32_t unsure_count;		   /* requests that wait in foreign.c */
	struct fair_queue *fair_queue;
	struct ticketing *ticketing;
	struct streams *streams;
	struct stream stream;
	const bool *daemon_failed; /* as in runtime.h */
	struct reached *reached;   /* or NULL */
	uint64_t session;	   /* that it named or got last; 0: none */
	bool buffers;		   /* as its last request said */
	uint64_t awaited_id;	   /* of its last FileRequest.awaits_streams */
	bool knows_of_stop;
	bool hears_sickness; /* as in FileRequest, like the next */
	bool fails_over;
	bool reports_load;
	bool knows_of_sickness;
	uint32_t refs; /* the connection, and its requests */
	uint32_t requests;
	struct meter *meter;
	struct load *load;
	void (*count_load)(struct load *load, const struct request *request,
			   const DistributedFs__FileReply *reply);
	struct share *share;  /* its user's */
	uint64_t held_bytes;  /* as conn_events.held counts them */
	uint64_t moved_bytes; /* when it was last seen to send or to read */
	int64_t moved_raw_ns;
	uint64_t asked_at_bytes; /* moved by the last serve_ask_for_load() */
	bool is_uploading;	 /* a request has arrived in part */
	/* The session that the latest such request names; not checked yet. */
	uint64_t upload_session;
	uint64_t upload_bytes;	/* received by upload_raw_ns */
	int64_t upload_raw_ns;	/* of an upload's last progress; 0: long ago */
	int64_t renewed_raw_ns; /* when the node last renewed that session */
	/* The last roll call of that session: its index, and the session's
	 * contact and the received segments when the node saw the call. */
	uint64_t called_index;
	int64_t called_contact_ts_ns;
	uint32_t called_segments;
	int64_t slowed_raw_ns;	  /* of its last FileReply.slowed_ms */
	int64_t settled_raw_ns;	  /* of its last OP_SETTLE */
	struct backup_view *view; /* or NULL */
	struct stopped_files *stopped_files; /* owned; or NULL */
};

struct request {
	struct turn turn; /* first: a turn is its request */
	void *owner; /* the module that carries it out, for its callbacks */
	struct client *client;
	DistributedFs__FileRequest *message; /* owned */
	struct command_user who; /* the client, or a user of a remote one */
	/* The same, or the user for whom a mount with root's rights asks. Only
	 * private moments check this user (core/snapshot/past_access.h). */
	struct command_user reader;
	uint64_t root; /* remote: of the export */
	bool is_open;  /* remote: the file is open, its mode does not count */
	size_t bytes;
	uint64_t held_bytes;	 /* counted in the user's share: admission.h */
	struct command *command; /* owned; changes only */
	uint32_t tries;
	bool sync_failed;	    /* its data was staged before, in vain */
	bool spares_witness;	    /* its small data becomes a chunk (N10) */
	struct streamed *streamed;  /* server/write_groups.h; or NULL */
	int64_t waits_since_raw_ns; /* 0: its command never had to wait */
	/* For core/copies/log_limit.h; 0: not measured. */
	int64_t upload_since_raw_ns, commit_since_raw_ns;
	uint8_t (*slice_hashes)[COMMAND_HASH_BYTES]; /* owned, as the command */
	struct metered metered;
	/* A read of the past: the bits that name its moment (common/pastino.h).
	 * They are taken from message->ino, and added to inodes in the answer.
	 */
	uint64_t moment_bits;
};

/* Answer and end a request; both free it. reason may be NULL, and like all the
 * reply points to is borrowed. */
void request_reply(struct request *request, DistributedFs__FileReply *reply);
/* reply->data lies in this block (proto/block.h), and is not copied. block may
 * be NULL. */
void request_reply_in(struct request *request, DistributedFs__FileReply *reply,
		      void *block);
/* With a descriptor (-1: none), which is duplicated. */
void request_reply_fd(struct request *request, DistributedFs__FileReply *reply,
		      int fd);
/* The same. False: too many are on their way, and the request has not ended. */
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
