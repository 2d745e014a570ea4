/* chmod and chown. Like rm, each is a walk without a source. */
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/copy/transfer.h"
#include "client/tree/walk.h"
#include "client/cli/files/mode_change.h"
#include "client/cli/files/host_paths.h"
#include "common/output/quote.h"
#include "common/value.h"

#define THREADS 16u

struct rights {
	bool recursive;
	bool keeps_links; /* an operand that is a link is changed itself */
	uint32_t set;	  /* enum raftfs_set */
	struct raftfs_attr owner;
	const char *mode;
	uint32_t umask;
};

/* --- the walk --- */

/* The listing may be old, and a mode such as g+w builds on the present one. */
static enum rfs_err refresh(struct walk_item *item)
{
	struct handle *file = &item->to;
	enum rfs_err err = file->ops->refresh(file);

	if (err != RFS_ERR_STALE)
		return err;
	err = walk_reach_again(item);
	return err == RFS_ERR_OK ? file->ops->refresh(file) : err;
}

/* Even the same owner costs a program its set-id bits. */
static bool differs(const struct raftfs_attr *is,
		    const struct raftfs_attr *want, uint32_t set)
{
	if (set & RAFTFS_SET_MODE)
		return ((is->mode ^ want->mode) & 07777) != 0;
	return ((set & RAFTFS_SET_UID) && is->uid != want->uid) ||
	       ((set & RAFTFS_SET_GID) && is->gid != want->gid) ||
	       (S_ISREG(is->mode) && (is->mode & (S_ISUID | S_ISGID)));
}

static enum rfs_err change(struct walk *walk, struct walk_item *item)
{
	const struct rights *rights = walk->ctx;
	struct raftfs_attr want = rights->owner;
	enum rfs_err err = refresh(item);

	want.mode = item->to.attr.mode;
	if (!S_ISDIR(want.mode))
		transfer_of(walk)->done_files++;
	if (err != RFS_ERR_OK || rights->set == 0)
		return err;
	if (rights->mode != NULL && S_ISLNK(want.mode))
		return RFS_ERR_OK; /* a link has no mode of its own */
	if (rights->mode != NULL)
		mode_change(rights->mode, rights->umask, &want.mode);
	if (transfer_of(walk)->cli->is_dry &&
	    !differs(&item->to.attr, &want, rights->set))
		return RFS_ERR_OK;
	if (cli_skips(transfer_of(walk)->cli, "change", item->to_path))
		return RFS_ERR_OK;
	return item->to.ops->set(&item->to, &want, rights->set);
}

/* A directory gets its mode before its content does, so that u+rx opens it. It
 * gets its owner last, so that the new owner cannot add names meanwhile. */
static enum rfs_err visit(struct walk *walk, struct walk_item *item)
{
	const struct rights *rights = walk->ctx;

	if (!rights->recursive || !S_ISDIR(item->to.attr.mode))
		return change(walk, item);
	enum rfs_err err =
		rights->mode != NULL ? change(walk, item) : refresh(item);

	/* Another user's directory may hold files of this one. */
	if (err == RFS_ERR_PERM)
		transfer_fail_handle(transfer_of(walk), item->to_path, err);
	else if (err != RFS_ERR_OK)
		return err;
	return walk_descend(walk, item);
}

static enum rfs_err leave(struct walk *walk, struct walk_item *item)
{
	const struct rights *rights = walk->ctx;

	return rights->mode != NULL ? RFS_ERR_OK : change(walk, item);
}

static void add_operand(struct walk *walk, const char *path)
{
	const struct rights *rights = walk->ctx;
	struct handle no_source = {.ops = NULL};
	struct place place;
	enum rfs_err err = place_open(transfer_of(walk)->cli->fs, path,
				      rights->keeps_links ? PLACE_FOLLOW_SLASH
							  : PLACE_FOLLOW,
				      &place);

	if (err == RFS_ERR_OK && !handle_is_open(&place.file))
		err = RFS_ERR_NOENT;
	if (err != RFS_ERR_OK) {
		transfer_fail_handle(transfer_of(walk), path, err);
		return;
	}
	const bool is_dir = S_ISDIR(place.file.attr.mode);

	walk_add(walk, &no_source, "", &place, path);
	if (is_dir) /* its mode may decide about the next operand */
		walk_wait(walk);
}

static int change_all(struct cli *cli, const char *command,
		      struct rights *rights, int argc, char **argv)
{
	static const struct walk_verb verb = {
		.threads = THREADS,
		.visits_extra = true,
		.visit = visit,
		.leave = leave,
	};
	struct transfer transfer;
	struct walk walk;
	int status = host_paths_open(cli, argv, argc);

	if (status != CLI_OK)
		return status;
	transfer_begin(&transfer, cli, command);
	if (!walk_begin(&walk, &verb, &transfer.report, rights))
		return transfer.status;
	for (int i = 0; i < argc && !transfer.report.gives_up; i++)
		add_operand(&walk, argv[i]);
	walk_end(&walk);
	transfer_fini(&transfer);
	return transfer.status;
}

static bool take_option(void *ctx, int letter, const char *value)
{
	struct rights *rights = ctx;

	(void)value;
	if (letter == 'R')
		rights->recursive = true;
	else
		rights->keeps_links = true;
	return true;
}

/* --- chmod --- */

static bool is_mode(const char *text)
{
	uint32_t mode = 0;

	return mode_change(text, 0, &mode);
}

/* Takes a mode such as -w out of the arguments before getopt sees it. */
static const char *take_mode_with_minus(int *argc, char **argv)
{
	for (int i = 1; i < *argc && strcmp(argv[i], "--") != 0; i++) {
		const char *word = argv[i];

		if (word[0] != '-' || word[1] == '\0' || !is_mode(word))
			continue;
		memmove(&argv[i], &argv[i + 1],
			(size_t)((*argc)-- - i) * sizeof(*argv));
		return word;
	}
	return NULL;
}

int command_chmod(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"recursive", no_argument, NULL, 'R'},
		{"dry-run", no_argument, NULL, '%'},
		{"help", no_argument, NULL, 'h'},
		{NULL, 0, NULL, 0},
	};
	struct rights rights = {.set = RAFTFS_SET_MODE};

	rights.mode = take_mode_with_minus(&argc, argv);
	int status = cli_long_options(cli, "chmod", &argc, &argv, "hR", longs,
				      take_option, &rights);

	if (status != CLI_OK)
		return status;
	if (rights.mode == NULL && argc > 0) {
		rights.mode = *argv++;
		argc--;
	}
	if (argc == 0)
		return cli_usage("chmod", "chmod: MODE and PATH are needed");
	if (!is_mode(rights.mode))
		return cli_usage("chmod",
				 "chmod: \"%s\" is not a mode such as 640 or "
				 "u+x,go-w",
				 rights.mode);
	rights.umask = umask(0);
	umask(rights.umask);
	return change_all(cli, "chmod", &rights, argc, argv);
}

/* --- chown --- */

/* The largest number means "no change" to chown(2), so no file can have it. */
static bool parse_id(const char *text, uint32_t *id)
{
	uint64_t number;

	if (value_parse_digits(text, 10, &number) != RFS_ERR_OK ||
	    number >= UINT32_MAX)
		return false;
	*id = (uint32_t)number;
	return true;
}

static bool say_unknown(const char *kind, const char *name)
{
	fprintf(stderr, "raftfs: chown: this host has no %s ", kind);
	quote_print(stderr, name);
	fprintf(stderr, "\n");
	return false;
}

/* A name counts before a number. `group` is NULL without a colon. */
static bool find_owner(const char *user, const char *group,
		       struct rights *rights)
{
	if (*user != '\0') {
		const struct passwd *account = getpwnam(user);
		const bool wants_login_group = group != NULL && *group == '\0';

		rights->set |= RAFTFS_SET_UID;
		if (wants_login_group)
			rights->set |= RAFTFS_SET_GID;
		if (account != NULL) {
			rights->owner.uid = account->pw_uid;
			rights->owner.gid = account->pw_gid;
		} else if (wants_login_group ||
			   !parse_id(user, &rights->owner.uid)) {
			return say_unknown("user", user);
		}
	}
	if (group == NULL || *group == '\0')
		return true;
	const struct group *found = getgrnam(group);

	rights->set |= RAFTFS_SET_GID;
	if (found != NULL)
		rights->owner.gid = found->gr_gid;
	return found != NULL || parse_id(group, &rights->owner.gid) ||
	       say_unknown("group", group);
}

int command_chown(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"recursive", no_argument, NULL, 'R'},
		{"dry-run", no_argument, NULL, '%'},
		{"no-dereference", no_argument, NULL, 'h'},
		{"help", no_argument, NULL, CLI_HELP},
		{NULL, 0, NULL, 0},
	};
	struct rights rights = {.set = 0};
	int status = cli_long_options(cli, "chown", &argc, &argv, "hR", longs,
				      take_option, &rights);

	if (status != CLI_OK)
		return status;
	if (argc < 2)
		return cli_usage("chown", "chown: OWNER and PATH are needed");
	char *group = argv[0];
	const char *user = strsep(&group, ":");

	if (!find_owner(user, group, &rights))
		return CLI_FAILED;
	rights.keeps_links |= rights.recursive;
	return change_all(cli, "chown", &rights, argc - 1, argv + 1);
}
