/* For tests: a cluster of whole storaged daemons in one process and one event
 * loop, over a simulated raftd. That raftd has one log in memory. It commits an
 * entry as soon as it is proposed to the leader, unless a test says otherwise.
 * Connections, disks, TLS and clients are real. */
#ifndef RAFTFS_TESTS_UNIT_STORAGED_TRIO_H
#define RAFTFS_TESTS_UNIT_STORAGED_TRIO_H

#include <ev.h>

#include "proto/files.pb-c.h"
#include "proto/local.pb-c.h"
#include "storaged/core/command.h"
#include "storaged/loop.h"

#define TRIO_NODES_MAX	 5
#define TRIO_ENTRIES_MAX 4096

struct trio;

struct trio_node {
	struct trio *trio;
	struct storaged s;
	bool up;
	char dir[64];
	void *cons_page;
	void *clock_page;
	struct conn *link; /* raftd's end of the link to storaged */
	bool attached;
	/* True if storaged last reported that it still fetches chunks
	 * (LocalFilling). */
	bool filling;
	uint64_t next_index; /* the next log index to send to storaged */
	uint64_t told_commit;
	struct conn *client;
};

struct trio {
	struct ev_loop *loop;
	struct ev_timer limit;
	struct trio_node nodes[TRIO_NODES_MAX];
	uint32_t count;
	uint32_t leader; /* node id */
	/* The membership that a storaged is told when it connects to raftd, in
	 * the format of trio_set_members(). If NULL, it is told none. */
	const char *roles;
	uint64_t members_index;
	struct {
		uint32_t kind;
		uint8_t *data;
		size_t bytes;
	} log[TRIO_ENTRIES_MAX + 1];
	uint64_t last_index;
	/* Faults that a test can switch on. */
	/* This many further proposals are accepted and then lost. */
	uint32_t lose_entries;
	bool refuse_reads;
	/* The next trio_set_members() announces wrong storage ports. */
	bool ports_blocked;
	/* Drop the messages that raftd relays between storageds. */
	bool relays_lost;
	uint32_t relays;
	/* A command that the leader has inherited from an earlier leader,
	 * without knowing whether it is committed. While this command is set,
	 * the simulated raftd refuses requests for a read index. Each request
	 * decrements limbo_reads, and the command is committed when that count
	 * reaches 0. */
	struct {
		uint8_t *data;
		size_t bytes;
	} limbo;
	/* A place for a test to save the counter `reads`, so that it can wait
	 * until that counter rises. */
	uint32_t reads_before;
	uint32_t limbo_reads;
	/* If set, a request for a read index gets no answer. storaged is sent
	 * the uncommitted command `limbo` instead. */
	bool limbo_on_read;
	int64_t lease_left_ns; /* duration of leases; 0 means an hour */
	uint32_t proposals; /* proposals that the leader has seen */
	uint32_t reads;	    /* requests for a read index, at any node */
	/* The last answer a client got. */
	DistributedFs__FileReply *reply;
	/* True if a new answer may replace one in `reply` that the test has not
	 * read. */
	bool is_pipelined;
	/* Requests name no release, as those of the previous release. */
	bool hides_release;
	uint64_t session;
	uint64_t seq;
	uint64_t next_id;
};

/* Returns a cluster of `count` running nodes, with node 1 as leader and a
 * session open. */
struct trio *trio_new(uint32_t count);
/* A cmocka setup: like trio_new(3), but node 3 has never run. */
int trio_setup_unmet(void **state);
/* Like trio_setup_unmet(), in a cluster that an earlier release has created. */
int trio_setup_old(void **state);
void trio_free(struct trio *trio);

void trio_stop(struct trio *trio, uint32_t node);
void trio_start(struct trio *trio, uint32_t node);
/* Makes the node the leader, with or without a lease. */
void trio_lead(struct trio *trio, uint32_t node, bool lease);

/* Tells all nodes a new membership. `roles` has a character for each node: 'v'
 * for a voter, 'l' for a learner, and '-' for no member. During joint
 * consensus, 'b' votes only in the old set, and 'B' in both. The string must
 * stay valid. */
void trio_set_members(struct trio *trio, const char *roles);

/* Appends an entry that changes the members. It has no content, because
 * storaged reads only its kind. */
void trio_log_members(struct trio *trio);

/* Makes node 1 a new leader that reads under the previous leader's lease.
 * `command` is an entry of that earlier leader which is not known to be
 * committed. The test must set limbo_reads. Node 1's storaged gets the command
 * only from trio_send_limbo(), in a message of the given term. */
void trio_inherit(struct trio *trio, const struct command *command);
void trio_send_limbo(struct trio *trio, uint64_t term);

/* Run the loop until done() says so; fails the test after 20 seconds. */
void trio_until(struct trio *trio, bool (*done)(struct trio *trio));
/* Returns true if each running node is connected to every other running member,
 * and to nobody else. */
bool trio_all_connected(struct trio *trio);
bool trio_all_applied(struct trio *trio);

/* Sends a request to a node as its client, waits for the answer, and returns
 * its err. The answer is in trio->reply until the next request. A change
 * without a session gets trio's session and the next sequence number. */
enum rfs_err trio_ask(struct trio *trio, uint32_t node,
		      DistributedFs__FileRequest *request);
/* Like trio_ask(), without waiting. */
void trio_send(struct trio *trio, uint32_t node,
	       DistributedFs__FileRequest *request);
enum rfs_err trio_put(struct trio *trio, uint32_t node, const char *name,
		      const void *data, size_t bytes);
/* Returns the inode number of a name in the root, or 0 if the lookup fails. */
uint64_t trio_find(struct trio *trio, uint32_t node, const char *name);
enum rfs_err trio_read(struct trio *trio, uint32_t node, uint64_t ino,
		       uint64_t offset, uint64_t length);

#endif
