/* Invites hosts to join the cluster, as nodes or as clients. It asks storaged
 * for join tokens, and prints the commands to paste on the new host. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_INVITE_H
#define RAFTFS_CLIENT_CLI_SETUP_INVITE_H

#include "client/cli/cli.h"
#include "common/config/config.h"
#include "common/os/host.h"
#include "common/units.h"
#include "proto/control.pb-c.h"
#include "proto/token.h"

#define INVITE_LIFETIME_NS (3600 * NS_PER_SEC)

struct invite {
	int64_t lifetime_ns;
	char token[TOKEN_TEXT_BYTES];
	/* The leader's address. */
	char host[HOST_BYTES + 16];
	char names[CONFIG_NODES_MAX * CONFIG_NAME_MAX]; /* voters: "n1,n2" */
	uint32_t voter_count;
	/* Print the join command with --replace, because the host may have an
	 * earlier cluster's configuration. */
	bool replaces;
};

/* Sends one request to the storaged of a node, and repeats it while that is
 * busy. Returns an exit code; `what` begins an error message. Free *reply with
 * collect_free() after CLI_OK. */
RFS_MUST_USE int invite_ask(struct cli *cli, const char *what,
			    DistributedFs__ControlKind kind,
			    DistributedFs__EnrollRequest *asked,
			    DistributedFs__ControlReply **reply);

/* Makes a token that is valid for invite->lifetime_ns, and fills in the other
 * fields. For a client's token, `asked` names the client. Returns an exit
 * code. */
RFS_MUST_USE int invite_make(struct cli *cli, const char *what,
			     DistributedFs__EnrollRequest *asked,
			     struct invite *invite);

/* Parses the value of --expires into invite->lifetime_ns. Returns false if the
 * value is invalid. */
bool invite_take_lifetime(struct invite *invite, const char *value);

/* Prints the join command below the text `lead`. With --json it prints an
 * object instead, and with is_quiet only the token. */
void invite_print(const struct cli *cli, const struct invite *invite,
		  bool is_quiet, const char *lead);

/* A hint for users about `-o fast`. Its number of seconds must equal that in
 * docs/MOUNTING.md. */
#define INVITE_EXPLAIN_FAST                                                    \
	"With -o fast, a power cut of the mounting host can lose its last 6 "  \
	"s of\n"                                                               \
	"changes that were not synced. Leave it out for NFS exports and "      \
	"guests.\n"

/* Ends `init` and `join`: prints how many failures the cluster survives, and
 * the command that the user should run next. Returns an exit code. */
RFS_MUST_USE int invite_print_next(struct cli *cli, const char *what);

/* Waits until this host's node serves requests and reaches a majority of the
 * nodes. Returns an exit code. */
RFS_MUST_USE int invite_await_cluster(struct cli *cli, const char *what);

#endif
