/* raftfs.conf: the single schema, read by libconfuse, checked in full.
 *
 * One file describes the cluster and this node (`self`); it is the same on all
 * nodes but for `self`, the directories and the key file. Every error names
 * file, line, option and reason; nothing is applied unless all of it is right.
 *
 * Its node sections are the members a cluster starts with, and whom a node that
 * joins one may ask. Once the members were changed, members.conf in data_dir,
 * which raftd writes, stands for them: config_overlay(). Their addresses remain
 * the second choice: supervisor/endpoint.h, links_set_fallbacks().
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
/* In data_dir: the node may begin its cluster although `founded` is set. */
#define CONFIG_FIRST_START "first-start"

/* The ports of a node whose section leaves them out. */
#define CONFIG_RAFT_PORT    7101
#define CONFIG_STORAGE_PORT 7102
#define CONFIG_TIME_PORT    7103

/* node "n1" { id = 1  address = "n1.example"  key = "..." } */
struct config_node {
	char name[CONFIG_NAME_MAX];
	uint32_t id; /* 1.. unique */
	char address[HOST_BYTES]; /* see host_canonical() */
	uint16_t raft_port;    /* TCP, and UDP for death notices */
	uint16_t storage_port; /* TCP */
	uint16_t time_port;    /* UDP */
	uint8_t key[CONFIG_KEY_BYTES]; /* Ed25519 public key */
	enum role role;
	/* Of a witness: writes need no copy from it (STORAGE.md N6). Only the
	 * log has this, and no file. */
	bool is_excused;
};

/* The users of a remote client that count as its anonymous user. */
enum config_squash {
	CONFIG_SQUASH_ROOT, /* uid 0 and gid 0 */
	CONFIG_SQUASH_ALL,
	CONFIG_SQUASH_NONE,
};

/* allow = "rw:/ci"; "none" leaves the path empty: no files, only time. */
struct config_allow {
	bool writes;
	char path[CONFIG_PATH_MAX]; /* absolute, without "." and ".." */
};

/* client "build7" { key = "..."  allow = "rw:/ci" }: a machine that is no node.
 */
struct config_client {
	char name[CONFIG_NAME_MAX];
	uint8_t key[CONFIG_KEY_BYTES];
	struct config_allow allow;
	enum config_squash squash;
	uint32_t anon_uid;
	uint32_t anon_gid;
	/* Limits; 0: the limit of one user in the storage section. */
	uint64_t connections;
	uint64_t flight;
	uint64_t sessions;
	uint64_t open_files;
	/* A relay serves time there; "" and 0: this client is no relay. */
	char address[HOST_BYTES];
	uint16_t time_port;
};

/* The clock that cluster time follows. */
enum config_reference {
	CONFIG_REFERENCE_CLUSTER, /* nothing outside: one node's raw clock */
	CONFIG_REFERENCE_SYSTEM,  /* this host's clock, kept by others */
	CONFIG_REFERENCE_NTP,	  /* `servers` */
};

struct config_server {
	char address[HOST_BYTES]; /* see host_canonical() */
	uint16_t port;		       /* 123, or 4460 for NTS, if not given */
	bool numeric, pool, nts;
	int64_t poll_ns; /* between two requests; 0: automatic */
};

/* servers = "192.0.2.1 [2001:db8::1]:123 pool://pool.example nts://a.example" */
struct config_servers {
	uint32_t count;
	struct config_server list[CONFIG_SERVERS_MAX];
};

/* How much one user may have, and all users together; 0: no limit. */
struct config_limit {
	uint64_t per_user;
	uint64_t total;
};

struct config {
	char path[CONFIG_PATH_MAX]; /* as given, for messages */

	/* this node */
	char self[CONFIG_NAME_MAX];
	uint32_t self_index; /* into nodes[] */
	bool join; /* a cluster that exists takes this node in; until then it
		    * is nobody's member, and nodes[] whom it may ask */
	bool founded; /* an empty data_dir is a lost disk: CONFIG_FIRST_START */
	char data_dir[CONFIG_PATH_MAX]; /* /var/lib/raftfs */
	char chunk_dir[CONFIG_PATH_MAX]; /* empty: inside data_dir */
	char run_dir[CONFIG_PATH_MAX];	/* /run/raftfs: sockets, pid file */
	char key_file[CONFIG_PATH_MAX]; /* this node's secret key */

	/* cluster { id = "..." } and node sections, ascending by id */
	char cluster_id[CONFIG_NAME_MAX];
	struct config_node nodes[CONFIG_NODES_MAX];
	uint32_t node_count;

	struct config_client clients[CONFIG_CLIENTS_MAX];
	uint32_t client_count;
	bool is_client; /* `self` is one of them: config_load_any() only */

	struct {
		int64_t sync_interval_ns;
		uint32_t min_peers;
		uint32_t max_peers;
		/* These three apply to servers only if a file sets them. */
		bool sync_interval_set, min_peers_set, max_peers_set;
		/* Likewise for bounds to UTC, and for the host's clock. */
		bool timeout_set, void_after_set, max_rtt_set, max_slew_set;
		int64_t timeout_ns;
		double drift_threshold;
		double adjustment_rate;
		uint32_t history_size;
		uint32_t burst; /* exchanges in one round */
		double max_rate_ppm;
		double bound_growth_ppm; /* see config_bound_growth_ppm() */
		double max_slew_ppm;
		int64_t max_correction_ns; /* of all slews in an hour */
		int64_t target_bound_ns;
		int64_t busy_bound_ns;
		int64_t void_after_ns;
		int64_t max_rtt_ns;
		enum config_reference reference;
		struct config_servers servers;
		char servers_dir[CONFIG_PATH_MAX]; /* empty: none */
		char refclocks[CONFIG_PATH_MAX];
		char nts_ca[CONFIG_PATH_MAX]; /* empty: the system's */
		bool nts_bootstrap;
		uint16_t serve_ntp; /* UDP port; 0: off */
		bool serve_local;
		bool discipline_system_clock;
		int64_t step_threshold_ns;
		int32_t step_limit; /* -1: no limit */
		int64_t max_change_ns; /* 0: no limit */
		bool follow_wall_clock;
		char vmclock[CONFIG_PATH_MAX];	  /* empty: off */
		char clockbound[CONFIG_PATH_MAX]; /* empty: off */
		uint32_t clockbound_version;
		bool clockbound_cluster;
		char site[CONFIG_NAME_MAX]; /* of this host; "": none */
	} time_sync;

	struct {
		int64_t election_timeout_min_ns;
		int64_t election_timeout_max_ns;
		int64_t heartbeat_min_ns;
		int64_t heartbeat_idle_ns;
		int64_t lease_ns; /* what this node sets D to when it
				   * leads; 0: off */
		char readers[256]; /* see config_readers() */
		uint64_t segment_bytes;
		uint64_t snapshot_after_bytes;	 /* of log since the last one */
		uint64_t snapshot_after_entries;
		int64_t scrub_interval_ns; /* of the log; 0: never */
		uint64_t log_bytes_max; /* in memory; 0: config_log_bytes() */
	} raft;

	struct {
		uint64_t inline_max_bytes; /* <= 256 KiB ride in the log */
		uint64_t chunk_bytes;	   /* 1 MiB windows */
		uint64_t map_bytes;	   /* LMDB address space */
		uint64_t journal_bytes;	   /* of the latest changes */
		uint64_t watch_bytes;	   /* of names in watched trees */
		uint64_t reserve_bytes;	   /* free disk below this: NOSPC */
		bool reserve_set; /* false: see common/os/cow.h */
		int64_t scrub_interval_ns; /* 0: only on request */
		uint64_t scrub_rate_bytes; /* a second */
		int64_t session_timeout_ns;
		struct config_limit clients;	/* of a node */
		struct config_limit flight;	/* bytes, of a node */
		struct config_limit sessions;	/* of the cluster */
		struct config_limit open_files; /* of the cluster */
	} storage;

	/* File data in an S3 store: docs/OBJECTS.md. */
	struct config_objects {
		char endpoint[CONFIG_PATH_MAX]; /* a URL; empty: no store */
		char bucket[64];
		char prefix[128];
		char region[64];
		char ca[CONFIG_PATH_MAX]; /* empty: the system's */
		char credentials[CONFIG_PATH_MAX];
		char encryption_key[CONFIG_PATH_MAX]; /* a file; empty: none */
		uint64_t cache_bytes;
		int64_t checkpoint_interval_ns;
		int64_t scrub_interval_ns; /* 0: only on request */
		uint64_t scrub_bytes_per_sec;
	} objects;

	/* The gRPC server. PEM files; client_ca: who may connect. */
	struct config_grpc {
		char address[HOST_BYTES];
		uint16_t port; /* TCP; 0: off */
		char certificate[CONFIG_PATH_MAX]; /* empty: one of its own */
		char key[CONFIG_PATH_MAX];
		char client_ca[CONFIG_PATH_MAX]; /* empty: everybody */
	} grpc;

	/* raftfs-monitor: fault history, and HTTP. */
	struct {
		bool enabled;
		char address[HOST_BYTES];
		uint16_t port;	     /* see config_metrics_port() */
		int64_t interval_ns; /* between surveys while nobody asks */
	} metrics;

	struct {
		char user[CONFIG_NAME_MAX]; /* children's; empty: as started */
		bool cgroups;
		bool bpf;
		int64_t watchdog_ns;
		int64_t stop_timeout_ns;
		uint32_t restarts_max;	    /* N in T, then held */
		int64_t restarts_window_ns;
	} supervisor;

	enum log_level log_level;

	/* SHA-256 over what all nodes must agree on: cluster id, lease,
	 * max_rate, chunk sizes. Peers' handshakes compare it. */
	uint8_t digest[32];
	/* And over nodes[], on which nodes agree that start a cluster. */
	uint8_t nodes_digest[32];
};

/* One finding per call, already formatted as "file:line: option: reason". */
struct config_errors {
	void (*line)(void *ctx, const char *text);
	void *ctx;
	/* About a value that is taken all the same. May be NULL. */
	void (*warning)(void *ctx, const char *text);
};
extern const struct config_errors config_errors_log;   /* into the log */
extern const struct config_errors config_errors_print; /* to stderr */
extern const struct config_errors config_errors_check; /* warnings, too */

/* Read and check. On RFS_ERR_OK *config is filled, defaults included. INVALID:
 * every fault found has been given to errors. IO: unreadable, said there too.
 * fd variant: the same from an open descriptor (rewound first, not closed),
 * `path` only for messages. Thread-safe; errors must not load a file. */
RFS_MUST_USE enum rfs_err config_load(const char *path,
				      const struct config_errors *errors,
				      struct config *config);
RFS_MUST_USE enum rfs_err config_load_fd(int fd, const char *path,
					 const struct config_errors *errors,
					 struct config *config);

/* Like config_load_fd(), for what the supervisor hands to a daemon. Its nodes
 * may be those of members.conf, so `join` and raft.readers may refer to nodes
 * that have left. Errors are logged; the supervisor has told the warnings. */
RFS_MUST_USE enum rfs_err config_load_handed(int fd, struct config *config);

/* Like config_load(), but `self` may also name a client section. */
RFS_MUST_USE enum rfs_err config_load_any(const char *path,
					  const struct config_errors *errors,
					  struct config *config);

/* The keys of contrib/raftfs.conf are numbers below 256. */
bool config_key_is_sample(const uint8_t key[CONFIG_KEY_BYTES]);

/* NULL when there is none. */
const struct config_client *config_client_named(const struct config *config,
						const char *name);
const struct config_client *
config_client_by_key(const struct config *config,
		     const uint8_t key[CONFIG_KEY_BYTES]);

/* This node's own section. Never NULL; not for a client. */
const struct config_node *config_self(const struct config *config);

/* metrics.port; if that is 0, the number of this node's time_port, which
 * timesyncd uses only for UDP. Not for a client. */
uint16_t config_metrics_port(const struct config *config);

/* raft.log_bytes_max; if that is 0, the default. */
uint64_t config_log_bytes(const struct config *config);

/* time_sync.bound_growth_ppm; if that is 0, max_rate_ppm. */
double config_bound_growth_ppm(const struct config *config);

/* timesyncd needs TCP and certificates: a server has NTS, or nts_ca is set. */
bool config_uses_nts(const struct config *config);

/* By id; NULL when there is none. */
const struct config_node *config_node(const struct config *config,
				      uint32_t id);

/* The options that a reload cannot change (self, directories, cluster): NULL if
 * b may replace a by reload, else the name of the first option that differs and
 * needs a restart. Static storage. Nodes come and go: they never block. */
const char *config_reload_blocker(const struct config *a,
				  const struct config *b);

/* The effective configuration as text, parsable again; into stream `out`
 * (a FILE *). Secrets are not in it. */
void config_print(const struct config *config, void *out_file);
/* The same for scripts: durations in nanoseconds, sizes in bytes. */
void config_print_plain(const struct config *config, void *out_file);
/* The same for daemons. It leaves out a default that would count as set, so
 * the text reads back to an equal struct. */
void config_print_exact(const struct config *config, void *out_file);

/* Told for each option that differs, with both values as text. shared: all
 * nodes must have the same. */
struct config_diff {
	void (*option)(void *ctx, const char *name, const char *a,
		       const char *b, bool shared);
	void *ctx;
};
void config_compare(const struct config *a, const struct config *b,
		    const struct config_diff *diff);

/* The nodes that may read by a lease of the leader. False: raft.readers names a
 * node that this configuration does not know, too many, or none. */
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

/* NOENT: there is no such file. INVALID: every fault was given to errors. IO:
 * unreadable, said there. Thread-safe. */
RFS_MUST_USE enum rfs_err
config_load_members(const char *path, const struct config_errors *errors,
		    struct config_members *members);

/* This node's place in members.conf. */
enum config_standing {
	CONFIG_STANDING_NONE, /* there is no members.conf */
	CONFIG_STANDING_MEMBER,
	CONFIG_STANDING_REMOVED, /* it is not among them any more */
};

/* Let these nodes stand for those of raftfs.conf. This node's own section
 * stays when it is not among them: it still must listen somewhere. */
enum config_standing config_set_members(struct config *config,
					const struct config_members *members);

/* Both, from data_dir. *standing is written only on RFS_ERR_OK, and otherwise
 * config is as it was. Errors as above, but NOENT is none. */
RFS_MUST_USE enum rfs_err config_overlay(struct config *config,
					 const struct config_errors *errors,
					 enum config_standing *standing);

/* Into stream `out` (a FILE *), for config_load_members(). */
void config_print_members(const struct config_node *nodes, uint32_t count,
			  void *out_file);

/* The fault in one node's description: "address: must be ...";
 * NULL: nothing. Static storage. */
const char *config_node_fault(const struct config_node *node);

/* A node's endpoint is its address and its three ports. */
bool config_same_endpoint(const struct config_node *a,
			  const struct config_node *b);
void config_copy_endpoint(struct config_node *to,
			  const struct config_node *from);

/* The reason why two nodes cannot be in one cluster: "id", "name", "key" or the
 * port of b that a has already; NULL: nothing. Static. */
const char *config_node_clash(const struct config_node *a,
			      const struct config_node *b);

#endif
