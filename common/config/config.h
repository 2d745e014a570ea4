/* Loads and checks raftfs.conf, which libconfuse parses.
 *
 * One file describes the cluster and this node (`self`). It is the same on all
 * nodes, except for `self`, the directories and the key file. Every error names
 * file, line, option and reason. Nothing is applied unless the whole file is
 * right.
 *
 * The node sections list the members with which a cluster starts, and the nodes
 * that a joining node may contact. Once the members have changed, raftd writes
 * members.conf in data_dir, which overrides the sections (config_overlay()).
 * The sections' addresses remain as fallbacks; see supervisor/endpoint.h and
 * links_set_fallbacks().
 */
#ifndef RAFTFS_COMMON_CONFIG_CONFIG_H
#define RAFTFS_COMMON_CONFIG_CONFIG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "common/os/host.h"
#include "common/os/log.h"
#include "common/role.h"

#define CONFIG_NODES_MAX 9
#define CONFIG_NAME_MAX  32
#define CONFIG_PATH_MAX  256
#define CONFIG_KEY_BYTES 32
#define CONFIG_SERVERS_MAX 8
#define CONFIG_CLIENTS_MAX 128
/* The name of a file in data_dir. If it exists, the node may start a new
 * cluster with no data, although the option `founded` says that the cluster
 * exists already. */
#define CONFIG_FIRST_START "first-start"

/* The ports of a node whose section leaves them out. */
#define CONFIG_RAFT_PORT    7101
#define CONFIG_STORAGE_PORT 7102
#define CONFIG_TIME_PORT    7103

/* One node section: node "n1" { id = 1 address = "n1.example" key = "..." } */
struct config_node {
	char name[CONFIG_NAME_MAX];
	uint32_t id; /* unique; from 1 */
	/* A numeric address or a host name, normalized by host_canonical(). */
	char address[HOST_BYTES];
	/* TCP for Raft; also UDP, for notices that a node's raftd has died. */
	uint16_t raft_port;
	uint16_t storage_port; /* TCP */
	uint16_t time_port;    /* UDP */
	uint8_t key[CONFIG_KEY_BYTES]; /* Ed25519 public key */
	enum role role;
	/* Applies only to a witness, a node that normally keeps no file data.
	 * If true, the witness counts towards the majority that a write needs,
	 * although it stores no copy (STORAGE.md N6). This flag is only in the
	 * log, and in no configuration file. */
	bool is_excused;
};

/* Which users of a remote client are mapped to its anonymous user, as in NFS.
 */
enum config_squash {
	CONFIG_SQUASH_ROOT, /* uid 0 and gid 0 */
	CONFIG_SQUASH_ALL,
	CONFIG_SQUASH_NONE,
};

/* The directory that a remote client may use, as in allow = "rw:/ci". With
 * allow = "none" the path is empty: the client gets no files, only the time. */
struct config_allow {
	bool writes;
	char path[CONFIG_PATH_MAX]; /* absolute, without "." and ".." */
};

/* One client section, for a machine that uses the cluster but is not a node:
 * client "build7" { key = "..." allow = "rw:/ci" } */
struct config_client {
	char name[CONFIG_NAME_MAX];
	uint8_t key[CONFIG_KEY_BYTES];
	struct config_allow allow;
	enum config_squash squash;
	uint32_t anon_uid;
	uint32_t anon_gid;
	/* This client's limits: connections, bytes of requests in progress,
	 * sessions and open files. With 0, the per-user limit of the storage
	 * section applies. */
	uint64_t connections;
	uint64_t flight;
	uint64_t sessions;
	uint64_t open_files;
	/* The address and port at which this client passes cluster time on to
	 * other clients; "" and 0 if it does not. */
	char address[HOST_BYTES];
	uint16_t time_port;
};

/* The clock that cluster time follows. */
enum config_reference {
	/* No external source: the time follows the oscillator of one node. */
	CONFIG_REFERENCE_CLUSTER,
	/* This host's system clock, which another program such as chronyd
	 * steers. */
	CONFIG_REFERENCE_SYSTEM,
	CONFIG_REFERENCE_NTP,	  /* the NTP servers in `servers` */
};

struct config_server {
	/* A numeric address or a host name, normalized by host_canonical(). */
	char address[HOST_BYTES];
	uint16_t port;		       /* 123, or 4460 for NTS, if not given */
	bool numeric, pool, nts;
	int64_t poll_ns; /* time between two requests; 0 for automatic */
};

/* The list of NTP servers, as in
 * servers = "192.0.2.1 [2001:db8::1]:123 pool://pool.example nts://a.example"
 */
struct config_servers {
	uint32_t count;
	struct config_server list[CONFIG_SERVERS_MAX];
};

/* A limit for one user, and for all users together; 0 for no limit. */
struct config_limit {
	uint64_t per_user;
	uint64_t total;
};

struct config {
	/* The path of the configuration file as it was given, for messages. */
	char path[CONFIG_PATH_MAX];

	/* The name of this node, or of this client. */
	char self[CONFIG_NAME_MAX];
	uint32_t self_index; /* the index of this node in nodes[] */
	/* The node waits for an existing cluster to add it. Until then it is no
	 * member, and nodes[] are the nodes that it may contact. */
	bool join;
	/* True if the cluster has been started before. An empty data_dir then
	 * means that the disk was lost. The node therefore refuses to start
	 * with an empty data_dir, unless the file CONFIG_FIRST_START exists. */
	bool founded;
	char data_dir[CONFIG_PATH_MAX]; /* default: /var/lib/raftfs */
	/* The directory for file data; if empty, that is in data_dir. */
	char chunk_dir[CONFIG_PATH_MAX];
	/* For sockets and the pid file; default: /run/raftfs. */
	char run_dir[CONFIG_PATH_MAX];
	char key_file[CONFIG_PATH_MAX]; /* this node's secret key */

	/* The cluster's name, from cluster { id = "..." }, and the node
	 * sections in ascending order of id. */
	char cluster_id[CONFIG_NAME_MAX];
	struct config_node nodes[CONFIG_NODES_MAX];
	uint32_t node_count;

	struct config_client clients[CONFIG_CLIENTS_MAX];
	uint32_t client_count;
	/* `self` names a client section. Only config_load_any() allows that. */
	bool is_client;

	struct {
		int64_t sync_interval_ns;
		uint32_t min_peers;
		uint32_t max_peers;
		/* Each flag is true if a configuration file sets the matching
		 * option: sync_interval, min_peers or max_peers. These options
		 * always govern how this node polls other nodes. They govern
		 * the polling of NTP servers only if a file sets them. */
		bool sync_interval_set, min_peers_set, max_peers_set;
		/* Each flag is true if a configuration file sets the matching
		 * option: timeout, void_after, max_rtt or max_slew. These
		 * options always govern the synchronisation between nodes. If a
		 * file sets one of the first three, it also applies to the
		 * sources of UTC. If a file sets max_slew, it also limits the
		 * steering of the host's clock. */
		bool timeout_set, void_after_set, max_rtt_set, max_slew_set;
		int64_t timeout_ns;
		double drift_threshold;
		double adjustment_rate;
		uint32_t history_size;
		uint32_t burst; /* Time exchanges with a peer in one round. */
		double max_rate_ppm;
		/* 0 means the same as max_rate_ppm. config_bound_growth_ppm()
		 * returns the value in effect. */
		double bound_growth_ppm;
		double max_slew_ppm;
		/* The largest total correction of cluster time by slewing in
		 * one hour. */
		int64_t max_correction_ns;
		int64_t target_bound_ns;
		int64_t busy_bound_ns;
		int64_t void_after_ns;
		int64_t max_rtt_ns;
		enum config_reference reference;
		struct config_servers servers;
		/* A directory with files that list further NTP servers; empty
		 * if not used. */
		char servers_dir[CONFIG_PATH_MAX];
		char refclocks[CONFIG_PATH_MAX];
		/* The CA file for NTS servers. If empty, the system's
		 * certificates are used. */
		char nts_ca[CONFIG_PATH_MAX];
		bool nts_bootstrap;
		/* The UDP port on which to serve NTP; 0 for off. */
		uint16_t serve_ntp;
		bool serve_local;
		bool discipline_system_clock;
		/* Each flag is true if a configuration file sets the option. It
		 * then also limits the steps of a clock that is behind, or has
		 * just started. */
		bool step_threshold_set, step_limit_set;
		int64_t step_threshold_ns;
		int32_t step_limit; /* -1 for no limit */
		int64_t max_change_ns; /* 0 for no limit */
		bool follow_wall_clock;
		/* The path of the VMClock device; empty for off. */
		char vmclock[CONFIG_PATH_MAX];
		/* The file in which to publish the time in ClockBound's format;
		 * empty for off. */
		char clockbound[CONFIG_PATH_MAX];
		uint32_t clockbound_version;
		bool clockbound_cluster;
		char site[CONFIG_NAME_MAX]; /* the site of this host, or "" */
	} time_sync;

	struct {
		int64_t election_timeout_min_ns;
		int64_t election_timeout_max_ns;
		int64_t heartbeat_min_ns;
		int64_t heartbeat_idle_ns;
		/* The duration of Raft leases, during which a node answers
		 * reads without asking a majority. The leader's value applies
		 * to the whole cluster. 0 turns leases off. */
		int64_t lease_ns;
		/* The nodes that may answer reads without asking the leader, as
		 * text; config_readers() parses it. */
		char readers[256];
		uint64_t segment_bytes;
		/* Take a snapshot after this much log since the last
		 * snapshot. */
		uint64_t snapshot_after_bytes;
		uint64_t snapshot_after_entries;
		/* The time between two checks of the whole log on disk; 0 for
		 * never. */
		int64_t scrub_interval_ns;
		/* Limit of the log in memory; 0 for the default of
		 * config_log_bytes(). */
		uint64_t log_bytes_max;
	} raft;

	struct {
		/* The data of writes up to this size is stored in the Raft log
		 * entry itself. At most 256 KiB. */
		uint64_t inline_max_bytes;
		/* The size of the pieces in which file data is stored; 1 MiB by
		 * default. */
		uint64_t chunk_bytes;
		uint64_t map_bytes;	   /* LMDB address space */
		/* Memory for the record of recent changes, from which clients
		 * that watch for changes can catch up. */
		uint64_t journal_bytes;
		/* Memory for the names in directory trees that clients watch
		 * for changes. */
		uint64_t watch_bytes;
		/* If the disk has less free space than this, writes fail with
		 * NOSPC. */
		uint64_t reserve_bytes;
		/* True if a configuration file sets reserve_bytes. Otherwise
		 * the default depends on the disk's file system
		 * (common/os/cow.h). */
		bool reserve_set;
		/* The time between two checks of all stored file data; 0 to
		 * check only on request. */
		int64_t scrub_interval_ns;
		uint64_t scrub_rate_bytes; /* bytes per second */
		int64_t session_timeout_ns;
		struct config_limit clients;	/* connections to one node */
		/* Bytes of requests in progress and unread answers on one
		 * node. */
		struct config_limit flight;
		struct config_limit sessions;	/* in the whole cluster */
		struct config_limit open_files; /* in the whole cluster */
	} storage;

	/* File data in an S3 object store: docs/OBJECTS.md. */
	struct config_objects {
		/* A URL; empty if there is no object store. */
		char endpoint[CONFIG_PATH_MAX];
		char bucket[64];
		char prefix[128];
		char region[64];
		/* If empty, the system's certificates. */
		char ca[CONFIG_PATH_MAX];
		char credentials[CONFIG_PATH_MAX];
		/* The path of the key file; empty for no encryption. */
		char encryption_key[CONFIG_PATH_MAX];
		uint64_t cache_bytes;
		int64_t checkpoint_interval_ns;
		/* The time between two checks of the stored objects; 0 to check
		 * only on request. */
		int64_t scrub_interval_ns;
		uint64_t scrub_bytes_per_sec;
	} objects;

	/* The gRPC server. certificate, key and client_ca are PEM files. */
	struct config_grpc {
		char address[HOST_BYTES];
		uint16_t port; /* TCP; 0 for off */
		/* If empty, the node makes its own certificate. */
		char certificate[CONFIG_PATH_MAX];
		char key[CONFIG_PATH_MAX];
		/* The authorities that sign client certificates. If empty,
		 * everybody may connect. */
		char client_ca[CONFIG_PATH_MAX];
	} grpc;

	/* raftfs-monitor: fault history, and HTTP. */
	struct {
		bool enabled;
		char address[HOST_BYTES];
		/* The TCP port. With 0, the same number as this node's
		 * time_port is used (config_metrics_port()). */
		uint16_t port;
		/* How often raftfs-monitor asks the daemons for their status
		 * while no request comes. */
		int64_t interval_ns;
	} metrics;

	struct {
		/* The user of the daemons. If empty, they run as the
		 * supervisor's user. */
		char user[CONFIG_NAME_MAX];
		bool cgroups;
		bool bpf;
		int64_t watchdog_ns;
		int64_t stop_timeout_ns;
		/* After this many restarts of a daemon within
		 * restarts_window_ns, the supervisor stops restarting it. */
		uint32_t restarts_max;
		int64_t restarts_window_ns;
	} supervisor;

	enum log_level log_level;

	/* SHA-256 of the options on which all nodes must agree: cluster id,
	 * lease, max_rate and chunk sizes. Peers compare it when they connect.
	 */
	uint8_t digest[32];
	/* SHA-256 over nodes[]. The nodes that found a cluster must agree on
	 * it. */
	uint8_t nodes_digest[32];
};

/* Receives the errors in a configuration. line() is called once for each, with
 * the text "file:line: option: reason". */
struct config_errors {
	void (*line)(void *ctx, const char *text);
	void *ctx;
	/* Reports a doubtful value that is still accepted. May be NULL. */
	void (*warning)(void *ctx, const char *text);
};
extern const struct config_errors config_errors_log;   /* logs the errors */
/* prints the errors to stderr */
extern const struct config_errors config_errors_print;
/* Prints errors and warnings to stderr. */
extern const struct config_errors config_errors_check;

/* Reads and checks a configuration. On RFS_ERR_OK *config is filled, with
 * defaults. Returns INVALID after passing every fault to `errors`, or IO if the
 * file is unreadable, which is passed there too. config_load_fd() reads an open
 * descriptor, which it rewinds and does not close; `path` is then only for
 * messages. Thread-safe, but the callbacks of `errors` must not load a file. */
RFS_MUST_USE enum rfs_err config_load(const char *path,
				      const struct config_errors *errors,
				      struct config *config);
RFS_MUST_USE enum rfs_err config_load_fd(int fd, const char *path,
					 const struct config_errors *errors,
					 struct config *config);

/* Like config_load_fd(), for the configuration that the supervisor passes to a
 * daemon. The list of nodes may come from members.conf, and may have changed
 * since raftfs.conf was written. So it is no error if `join` or raft.readers
 * refers to nodes that have left. Errors are logged. Warnings are not, because
 * the supervisor has already printed them. */
RFS_MUST_USE enum rfs_err config_load_handed(int fd, struct config *config);

/* Like config_load(), but `self` may also name a client section. */
RFS_MUST_USE enum rfs_err config_load_any(const char *path,
					  const struct config_errors *errors,
					  struct config *config);

/* Returns true for the sample keys of contrib/raftfs.conf, which are numbers
 * below 256. */
bool config_key_is_sample(const uint8_t key[CONFIG_KEY_BYTES]);

/* These two find a client section by name or by public key. They return NULL if
 * there is none. */
const struct config_client *config_client_named(const struct config *config,
						const char *name);
const struct config_client *
config_client_by_key(const struct config *config,
		     const uint8_t key[CONFIG_KEY_BYTES]);

/* Returns this node's own section, never NULL. Do not call it for the
 * configuration of a client. */
const struct config_node *config_self(const struct config *config);

/* Returns the TCP port for metrics: metrics.port, or if that is 0, the number
 * of this node's time_port. timesyncd uses that number only for UDP. Do not
 * call it for the configuration of a client. */
uint16_t config_metrics_port(const struct config *config);

/* Returns the limit for the Raft log in memory: raft.log_bytes_max, or the
 * default if that is 0. */
uint64_t config_log_bytes(const struct config *config);

/* Returns time_sync.bound_growth_ppm, or max_rate_ppm if that is 0. */
double config_bound_growth_ppm(const struct config *config);

/* Returns true if timesyncd needs TCP and certificates: a server uses NTS, or
 * nts_ca is set. */
bool config_uses_nts(const struct config *config);

/* Returns the node with this id; NULL if there is none. */
const struct config_node *config_node(const struct config *config,
				      uint32_t id);

/* Returns NULL if a reload may replace a by b. Otherwise it returns the static
 * name of the first option that differs and needs a restart, such as self, a
 * directory or the cluster. A change of the nodes never needs a restart. */
const char *config_reload_blocker(const struct config *a,
				  const struct config *b);

/* Prints the effective configuration to out_file, a FILE *, as text that can be
 * parsed again. The text contains no secrets. */
void config_print(const struct config *config, void *out_file);
/* Like config_print(), for scripts: durations in nanoseconds, sizes in
 * bytes. */
void config_print_plain(const struct config *config, void *out_file);
/* Like config_print(), for the text that is passed to daemons. For some options
 * it matters whether a file sets them at all; these are printed only if they
 * were set. So parsing the text gives an equal struct. */
void config_print_exact(const struct config *config, void *out_file);

/* The callback of config_compare(). option() is called for each option that
 * differs between two configurations, with both values as text. `shared` is
 * true if all nodes must have the same value. */
struct config_diff {
	void (*option)(void *ctx, const char *name, const char *a,
		       const char *b, bool shared);
	void *ctx;
};
void config_compare(const struct config *a, const struct config *b,
		    const struct config_diff *diff);

/* The nodes to which the leader may give a reader lease, the right to answer
 * reads without asking the leader. config_readers() parses raft.readers into
 * this struct. It returns false if that option is empty, or names an unknown
 * node or too many nodes. */
struct config_readers {
	bool all;
	uint32_t ids[CONFIG_NODES_MAX];
	uint32_t count;
};
RFS_MUST_USE bool config_readers(const struct config *config,
				 struct config_readers *readers);

/* ---- members.conf: node sections alone, in the syntax of raftfs.conf ---- */

#define CONFIG_MEMBERS_FILE "members.conf" /* in data_dir */

struct config_members {
	struct config_node nodes[CONFIG_NODES_MAX]; /* ascending by id */
	uint32_t count;
};

/* Reads members.conf, the present list of the cluster's nodes. Returns NOENT if
 * there is no such file, and INVALID or IO as config_load() does. Thread-safe.
 */
RFS_MUST_USE enum rfs_err
config_load_members(const char *path, const struct config_errors *errors,
		    struct config_members *members);

/* Says whether members.conf lists this node. */
enum config_standing {
	CONFIG_STANDING_NONE, /* there is no members.conf */
	CONFIG_STANDING_MEMBER,
	CONFIG_STANDING_REMOVED, /* members.conf no longer lists this node */
};

/* Replaces the nodes of raftfs.conf by these members. This node's own section
 * stays even if it is not among them, because the node must still listen
 * somewhere. */
enum config_standing config_set_members(struct config *config,
					const struct config_members *members);

/* Loads members.conf from data_dir, and applies it with config_set_members(). A
 * missing file is no error. After an error, neither *config nor *standing has
 * changed. */
RFS_MUST_USE enum rfs_err config_overlay(struct config *config,
					 const struct config_errors *errors,
					 enum config_standing *standing);

/* Prints the nodes in the format of members.conf to out_file, a FILE *. */
void config_print_members(const struct config_node *nodes, uint32_t count,
			  void *out_file);

/* Returns the fault in one node's description, such as "address: must be ...",
 * or NULL. Static storage. */
const char *config_node_fault(const struct config_node *node);

/* A node's endpoint is its address and its three ports. */
bool config_same_endpoint(const struct config_node *a,
			  const struct config_node *b);
void config_copy_endpoint(struct config_node *to,
			  const struct config_node *from);

/* Checks whether two nodes can be in one cluster, and returns NULL if they can.
 * Otherwise it returns a static text that names what they share: "id", "name",
 * "key", or the port option of `b` whose port `a` already uses. */
const char *config_node_clash(const struct config_node *a,
			      const struct config_node *b);

#endif
