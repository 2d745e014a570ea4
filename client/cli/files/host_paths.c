/* Reads a path as this host would, and compares that with the cluster's
 * reading. Plain paths in here have no dots, and "" is the root. */
#include "client/cli/files/host_paths.h"

#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "client/cli/question.h"
#include "client/lib/session.h"
#include "common/config/config.h"
#include "common/check.h"
#include "common/list.h"
#include "common/os/mounts.h"
#include "common/output/quote.h"
#include "common/units.h"

#define DELETED	     " (deleted)"
#define BIND_DELETED "//deleted"
#define OWNER	     ",user_id="
#define SHOWN_MAX    10 /* paths before a question */

struct host_mount {
	struct host_mount *next;
	struct mounts_entry entry;
	bool is_asked;
	char *dir; /* in the cluster, plain; NULL: not known */
};

/* The state of a command that takes paths on a mount, between its calls. */
struct host_paths {
	char *point;  /* the mount that makes the requests, or NULL */
	char **texts; /* of host_paths_convert() */
	size_t text_count;
};

/* cli->where points here if a mount has named the cluster. */
static char mount_source[PATH_MAX];

struct check {
	struct cli *cli;
	struct host_mount *mounts; /* the latest first */
	char *working_dir;	   /* NULL: it has no path */
	bool changes;		   /* The command is to change the path. */
	bool keeps_connection;	   /* An earlier path still needs cli->fs. */
	int warnings_max;
	int doubt_count; /* paths with two meanings */
};

/* --- text --- */

/* The plain form of dir/path. The caller frees it. */
static char *join(const char *dir, const char *path)
{
	char *text;

	CHECK(asprintf(&text, "/%s/%s", dir, path) > 0);
	char *end = text;

	for (const char *at = text; *(at += strspn(at, "/")) != '\0';) {
		const size_t bytes = strcspn(at, "/");

		if (bytes > 2 || strspn(at, ".") < bytes) {
			*end++ = '/';
			end = (char *)memmove(end, at, bytes) + bytes;
		} else if (bytes == 2 && end > text) {
			end = memrchr(text, '/', (size_t)(end - text));
		}
		at += bytes;
	}
	*end = '\0';
	return text;
}

/* The rest of a plain path after dir. NULL: it is not in there. */
static const char *below(const char *dir, const char *path)
{
	const size_t bytes = strcmp(dir, "/") == 0 ? 0 : strlen(dir);

	if (strncmp(dir, path, bytes) != 0)
		return NULL;
	return path[bytes] == '/' || path[bytes] == '\0' ? path + bytes : NULL;
}

static bool begins_with_dots(const char *path)
{
	const size_t dots = strspn(path, ".");

	return (dots == 1 || dots == 2) && dots == strcspn(path, "/");
}

/* A directory that was just removed is the likeliest one to be restored.
 * NULL: its mount was detached, as by umount -l. */
static char *find_working_dir(void)
{
	char *dir = getcwd(NULL, 0);
	char link[PATH_MAX];

	if (dir != NULL)
		return dir;
	const ssize_t bytes = readlink("/proc/self/cwd", link, sizeof(link)) -
			      (ssize_t)strlen(DELETED);

	return bytes > 0 && memcmp(link + bytes, DELETED, strlen(DELETED)) == 0
		       ? strndup(link, (size_t)bytes)
		       : NULL;
}

/* --- the directory that a mount shows --- */

struct reply {
	int64_t ctime_ns; /* of the mount point */
	bool is_removed;  /* the directory that the mount point shows */
	char root[PATH_MAX];
	char source[PATH_MAX];
};

/* Opens the first directory from the mount point to the plain path `on_host`
 * that this user may list. Homes often lie in one with the mode 711. Returns -1
 * if there is none. */
static int open_dir(const char *point, const char *on_host)
{
	int fd = -1;

	for (size_t end = strlen(point); fd < 0 && end <= strlen(on_host);
	     end += 1 + strcspn(on_host + end + (on_host[end] != '\0'), "/")) {
		char *dir = strndup(on_host, end);

		CHECK(dir != NULL);
		fd = open(dir, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
		free(dir);
	}
	return fd;
}

/* The kernel lets only a file's readers ask for these attributes. */
static void read_xattr(const char *point, const char *on_host, const char *name,
		       char value[PATH_MAX])
{
	if (getxattr(point, name, value, PATH_MAX - 1) >= 0)
		return;
	const int fd = open_dir(point, on_host);

	if (fd < 0)
		return;
	(void)fgetxattr(fd, name, value, PATH_MAX - 1);
	close(fd);
}

static _Noreturn void send_reply(int fd, const char *point, const char *on_host)
{
	struct reply reply = {.ctime_ns = 0};
	struct statx st;

	dup2(fd, STDIN_FILENO);
	closefrom(STDOUT_FILENO);
	read_xattr(point, on_host, MOUNTS_ROOT_XATTR, reply.root);
	read_xattr(point, on_host, MOUNTS_SOURCE_XATTR, reply.source);
	if (statx(AT_FDCWD, point, AT_STATX_FORCE_SYNC,
		  STATX_CTIME | STATX_NLINK, &st) != 0)
		_exit(EXIT_FAILURE);
	reply.is_removed = st.stx_nlink == 0;
	reply.ctime_ns =
		st.stx_ctime.tv_sec * NS_PER_SEC + st.stx_ctime.tv_nsec;
	(void)send(STDIN_FILENO, &reply, sizeof(reply), 0);
	_exit(EXIT_SUCCESS);
}

/* A child asks, because a mount that hangs must not stop the command. */
static bool ask_mount(const struct cli *cli, const char *point,
		      const char *on_host, struct reply *reply)
{
	const int64_t limit_ns =
		cli->timeout_ns > 0 ? cli->timeout_ns : RAFTFS_TIMEOUT_NS;
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends) != 0)
		return false;
	const pid_t child = fork();

	if (child == 0)
		send_reply(ends[1], point, on_host);
	close(ends[1]);
	struct pollfd ready = {.fd = ends[0], .events = POLLIN};
	const bool has_ended =
		poll(&ready, 1, (int)MIN(limit_ns / NS_PER_MS, INT_MAX)) > 0;
	const bool has_reply = has_ended && recv(ends[0], reply, sizeof(*reply),
						 0) == sizeof(*reply);

	close(ends[0]);
	if (child > 0 && has_ended)
		waitpid(child, NULL, 0);
	else if (child > 0)
		kill(child, SIGKILL);
	return has_reply;
}

/* The paths of a remote client begin at its own directory. */
static char *dir_of_reply(struct raftfs *fs, const struct reply *reply,
			  const char *bound_dir)
{
	char *own = join(session_export_path(fs), "");
	char *whole = join(reply->root[0] ? reply->root : own, bound_dir);
	const char *rest = below(own, whole);
	char *dir = rest != NULL ? strdup(rest) : NULL;

	free(whole);
	free(own);
	return dir;
}

/* The mount may be of another cluster, or its directory may have moved. The
 * ctime tells; that of a busy directory lies between two of our looks. */
static bool shows_dir(const struct cli *cli, const char *point,
		      const struct reply *reply, const char *dir)
{
	const char *path = dir[0] != '\0' ? dir : "/";
	struct reply again;
	struct raftfs_attr before, after;

	if (raftfs_walk(cli->fs, path, true, &before) != RFS_ERR_OK)
		return false;
	return before.ctime_ns == reply->ctime_ns ||
	       (ask_mount(cli, point, point, &again) &&
		raftfs_walk(cli->fs, path, true, &after) == RFS_ERR_OK &&
		before.ctime_ns <= again.ctime_ns &&
		again.ctime_ns <= after.ctime_ns);
}

static char *find_dir(const struct cli *cli, const struct mounts_entry *entry)
{
	struct reply reply;

	if (!ask_mount(cli, entry->path, entry->path, &reply))
		return NULL;
	char *dir = dir_of_reply(cli->fs, &reply, entry->root);

	if (dir != NULL && shows_dir(cli, entry->path, &reply, dir))
		return dir;
	free(dir);
	return NULL;
}

/* --- paths --- */

/* NULL: the plain path is on another kind of file system. */
static struct host_mount *mount_of_path(const struct check *check,
					const char *path)
{
	struct host_mount *best = NULL;

	for (struct host_mount *at = check->mounts; at != NULL; at = at->next)
		if (below(at->entry.path, path) != NULL &&
		    (best == NULL ||
		     strlen(at->entry.path) > strlen(best->entry.path)))
			best = at;
	return best != NULL && mounts_is_raftfs(&best->entry) ? best : NULL;
}

/* The cluster's path for one in this mount; NULL: not known. */
static char *translate(const struct check *check, struct host_mount *mount,
		       const char *path)
{
	if (!mount->is_asked)
		mount->dir = find_dir(check->cli, &mount->entry);
	mount->is_asked = true;
	return mount->dir != NULL
		       ? join(mount->dir, below(mount->entry.path, path))
		       : NULL;
}

static void print_path(const char *before, const char *path)
{
	char *word = quote_name(path[0] != '\0' ? path : "/");

	CHECK(word != NULL);
	fprintf(stderr, "%s%s", before, word);
	free(word);
}

static void print_meant(const struct host_mount *mount, const char *meant)
{
	if (mount == NULL) {
		fputs("; on this host it leads out of the mount", stderr);
	} else if (meant == NULL) {
		print_path("; the mount ", mount->entry.path);
		fputs(" does not answer, or shows a directory that this "
		      "command does not find in its cluster",
		      stderr);
	} else {
		print_path("; for the file in the mount ", mount->entry.path);
		print_path(", write ", meant);
	}
	fputc('\n', stderr);
}

static int refuse_detached(const char *path)
{
	print_path("raftfs: ", path);
	fputs(": refused, because the working directory is no longer mounted; "
	      "write the cluster's path, from /\n",
	      stderr);
	return CLI_USAGE;
}

static int check_path(struct check *check, const char *path)
{
	if (check->working_dir == NULL && path[0] != '/')
		return begins_with_dots(path) ? refuse_detached(path) : CLI_OK;
	const bool is_strict = check->working_dir != NULL &&
			       begins_with_dots(path) &&
			       mount_of_path(check, check->working_dir) != NULL;

	if (!is_strict && strncmp(path, "/./", 3) == 0)
		return CLI_OK;
	char *on_host = join(path[0] == '/' ? "" : check->working_dir, path);
	char *taken = join("", path);
	struct host_mount *mount = mount_of_path(check, on_host);
	char *meant = mount != NULL ? translate(check, mount, on_host) : NULL;
	const bool differs = meant != NULL ? strcmp(meant, taken) != 0
					   : mount != NULL || is_strict;

	check->doubt_count += differs;
	if (differs &&
	    (is_strict || check->doubt_count <= check->warnings_max)) {
		print_path(is_strict ? "raftfs: " : "raftfs: warning: ", path);
		print_path(is_strict ? ": refused, because it would mean the "
				       "cluster's "
				     : ": this means the cluster's ",
			   taken);
		print_meant(mount, meant);
	}
	free(meant);
	free(taken);
	free(on_host);
	return differs && is_strict ? CLI_USAGE : CLI_OK;
}

static int ask_user(const struct check *check)
{
	if (check->doubt_count == 1)
		return question_ask(
			check->cli,
			"use the cluster's path, and not this host's?");
	return question_ask(check->cli,
			    "use the cluster's %d paths, and not this host's?",
			    check->doubt_count);
}

static void read_mounts(struct check *check, struct mounts *table)
{
	struct mounts_entry entry;

	while (mounts_next(table, &entry)) {
		struct host_mount *mount = calloc(1, sizeof(*mount));

		CHECK(mount != NULL);
		mount->entry = entry;
		LL_PREPEND(check->mounts, mount);
	}
}

static void end_check(struct check *check, struct mounts *table)
{
	struct host_mount *mount;

	while ((mount = check->mounts) != NULL) {
		check->mounts = mount->next;
		free(mount->dir);
		free(mount);
	}
	free(check->working_dir);
	mounts_close(table);
}

int host_paths_open(struct cli *cli, char *const *paths, int count)
{
	int status = cli_open(cli);
	struct mounts table;

	if (status != CLI_OK || !mounts_open(&table, MOUNTS_OWN))
		return status;
	struct check check = {
		.cli = cli,
		.working_dir = find_working_dir(),
		.warnings_max = question_is_possible(cli) ? SHOWN_MAX : 1,
	};

	read_mounts(&check, &table);
	for (int i = 0; i < count; i++)
		if (paths[i] != NULL && paths[i][0] != '\0')
			status =
				cli_worst(status, check_path(&check, paths[i]));
	end_check(&check, &table);
	return status == CLI_OK && check.doubt_count > 0 ? ask_user(&check)
							 : status;
}

/* --- commands that take the paths of this host --- */

/* The plain form of dir/path, with the symbolic links resolved in the part that
 * still exists. The last name is resolved only if a slash follows it. */
static char *resolve_links(const char *dir, const char *path)
{
	char *text, *real = NULL, *slash;

	CHECK(asprintf(&text, "/%s/%s", dir, path) > 0);
	size_t bytes = strlen(text);

	while (real == NULL && (slash = memrchr(text, '/', bytes)) != NULL) {
		bytes = (size_t)(slash - text);
		*slash = '\0';
		real = realpath(text, NULL);
		*slash = '/';
	}
	char *plain = join(real != NULL ? real : "", text + bytes);

	free(real);
	free(text);
	return plain;
}

/* Another user's mount could name a configuration of that user's choice. */
static bool is_trusted(const struct mounts_entry *entry)
{
	const char *owner = strstr(entry->options, OWNER);
	const uid_t uid =
		owner != NULL ? (uid_t)strtoul(owner + strlen(OWNER), NULL, 10)
			      : 0;

	return uid == 0 || uid == geteuid();
}

/* Options and environment come first. In a container, the mount's source may
 * not exist; the default configuration is tried then. */
static void take_source(struct cli *cli, const struct mounts_entry *entry,
			const struct reply *reply)
{
	char *where = mount_source;

	if (cli->where != NULL || getenv("RAFTFS_SOCKET") != NULL ||
	    !is_trusted(entry))
		return;
	snprintf(where, PATH_MAX, "%s",
		 reply->source[0] != '\0' ? reply->source : entry->source);
	/* The table of mounts shows a list of sockets with semicolons. */
	for (char *c = where; reply->source[0] == '\0' && (c = strchr(c, ';'));)
		*c = ',';
	if (where[0] == '/' &&
	    (strchr(where, ',') != NULL || access(where, F_OK) == 0))
		cli->where = where;
}

/* A failure shows later, when the cluster is asked. */
static void send_unsent_changes(const struct mounts_entry *entry,
				const char *on_host)
{
	const int fd = open_dir(entry->path, on_host);

	if (fd < 0)
		return;
	(void)fsync(fd);
	close(fd);
}

static int refuse_mount(const char *given, const char *point, const char *why)
{
	print_path("raftfs: ", given);
	print_path(": the mount ", point);
	fprintf(stderr,
		" %s; write the cluster's path, and begin it with /./\n", why);
	return CLI_FAILED;
}

/* The kernel marks a bind mount whose directory was removed. */
static char *bound_dir_of(const struct mounts_entry *entry)
{
	const char *mark = strstr(entry->root, BIND_DELETED);
	char *dir =
		strndup(entry->root, mark != NULL ? (size_t)(mark - entry->root)
						  : strlen(entry->root));

	CHECK(dir != NULL);
	return dir;
}

/* A client without its key would log an error. */
static bool lacks_key(const char *where)
{
	struct config *config = malloc(sizeof(*config));
	struct stat st;

	CHECK(config != NULL);
	const bool lacks = stat(where, &st) == 0 && S_ISREG(st.st_mode) &&
			   config_load_any(where, NULL, config) == RFS_ERR_OK &&
			   config->is_client &&
			   eaccess(config->key_file, R_OK) != 0;

	free(config);
	return lacks;
}

/* A client with a key reaches the same nodes as its mount. A mount on a node
 * also serves while that node is down. */
static bool can_connect(const struct cli *cli)
{
	const char *where = cli->where ? cli->where : getenv("RAFTFS_SOCKET");
	struct raftfs *fs;

	if (cli->fs != NULL)
		return true;
	if (lacks_key(where != NULL ? where : RAFTFS_CONF) ||
	    raftfs_open(where, &fs) != RFS_ERR_OK)
		return false;
	const bool can =
		session_is_remote(fs) || raftfs_connect(fs) == RFS_ERR_OK;

	raftfs_close(fs);
	return can;
}

static bool names_cluster(const struct cli *cli)
{
	return (cli->where != NULL && cli->where != mount_source) ||
	       getenv("RAFTFS_SOCKET") != NULL;
}

static void disconnect(struct cli *cli)
{
	raftfs_close(cli->fs);
	cli->fs = NULL;
	cli->who = (struct raftfs_who){geteuid(), getegid()};
	if (cli->where == mount_source)
		cli->where = NULL;
	free(cli->host_paths->point);
	cli->host_paths->point = NULL;
}

/* Ends a connection through a mount, which serves no path elsewhere. */
static int leave_mount(const struct check *check, const char *given)
{
	const char *point = check->cli->host_paths->point;

	if (point == NULL)
		return CLI_OK;
	if (!check->keeps_connection) {
		disconnect(check->cli);
		return CLI_OK;
	}
	print_path("raftfs: ", given);
	print_path(": not on the mount ", point);
	fputs("; give the paths of one mount at a time\n", stderr);
	return CLI_USAGE;
}

/* A path on a mount, and what that mount has said of itself. */
struct operand {
	const char *given;
	const char *on_host;
	const struct mounts_entry *entry;
	struct reply reply;
	char *bound_dir;
};

/* Returns the mount's directory in cli->fs; NULL if that has no such one. */
static char *find_own_dir(const struct cli *cli, const struct operand *operand)
{
	char *dir = dir_of_reply(cli->fs, &operand->reply, operand->bound_dir);

	if (dir != NULL &&
	    (operand->reply.is_removed ||
	     shows_dir(cli, operand->entry->path, &operand->reply, dir)))
		return dir;
	free(dir);
	return NULL;
}

/* After false, `why` says why the mount does not make the requests. */
static bool connect_through(const struct check *check,
			    const struct operand *operand,
			    char why[CALL_REASON_MAX])
{
	struct cli *cli = check->cli;
	const char *point = operand->entry->path;
	struct raftfs *fs;

	if (!is_trusted(operand->entry)) {
		strcpy(why, "it belongs to another user");
		return false;
	}
	const int fd = open_dir(point, operand->on_host);

	if (fd < 0) {
		strcpy(why, "this user may list no directory of the path; run "
			    "the command as the owner of the files");
		return false;
	}
	char *dir = join(operand->reply.root, operand->bound_dir);
	const enum rfs_err err = open_through_mount(
		point, fd, dir, check->changes, cli->timeout_ns, &fs);

	free(dir);
	if (err != RFS_ERR_OK) {
		snprintf(why, CALL_REASON_MAX, "%s",
			 raftfs_reason()[0] != '\0' ? raftfs_reason()
						    : rfs_err_text(err));
		return false;
	}
	disconnect(cli);
	cli_set_reading(cli, fs);
	cli->fs = fs;
	cli->who = (struct raftfs_who){fs->asker.uid, fs->asker.gid};
	cli->host_paths->point = strdup(point);
	CHECK(cli->host_paths->point != NULL);
	return true;
}

/* A connection of its own comes first, because root on a node needs one to set
 * quotas. It gives a user no rights that the user lacks otherwise. */
static int connect_for(const struct check *check, const struct operand *operand,
		       char **dir)
{
	struct cli *cli = check->cli;
	const char *point = operand->entry->path;
	char why[CALL_REASON_MAX] = "";

	take_source(cli, operand->entry, &operand->reply);
	const bool is_able = can_connect(cli);

	if (!is_able && connect_through(check, operand, why))
		return CLI_OK;
	if (!is_able) {
		print_path("raftfs: the mount ", point);
		fputs(" does not make the requests for this user (", stderr);
		quote_print_text(stderr, why);
		fputs("); trying to connect without it\n", stderr);
	}
	const int status = cli_open(cli);

	if (status != CLI_OK || (*dir = find_own_dir(cli, operand)) != NULL)
		return status;
	if (is_able && !names_cluster(cli) && !check->keeps_connection &&
	    connect_through(check, operand, why))
		return CLI_OK;
	return refuse_mount(operand->given, point,
			    "shows a directory that this command does not "
			    "find in its cluster");
}

/* *dir gets the mount's directory in cli->fs, or stays NULL for the root. */
static int open_by_mount(const struct check *check, struct operand *operand,
			 char **dir)
{
	const struct mounts_entry *entry = operand->entry;
	const char *used = check->cli->host_paths->point;

	if (!ask_mount(check->cli, entry->path, operand->on_host,
		       &operand->reply))
		return refuse_mount(operand->given, entry->path,
				    "does not answer");
	send_unsent_changes(entry, operand->on_host);
	if (used != NULL && strcmp(used, entry->path) == 0)
		return CLI_OK;
	int status = leave_mount(check, operand->given);

	operand->bound_dir = bound_dir_of(entry);
	if (status == CLI_OK)
		status = connect_for(check, operand, dir);
	free(operand->bound_dir);
	return status;
}

static bool is_read_only(const struct mounts_entry *entry)
{
	return strncmp(entry->flags, "ro", 2) == 0;
}

/* Returns the mount of a path that a user has given; NULL if it is a path of
 * the cluster. The caller frees *on_host. */
static const struct host_mount *find_mount(const struct check *check,
					   const char *given, char **on_host)
{
	const char *dir = given[0] == '/' ? "" : check->working_dir;

	*on_host = dir != NULL ? resolve_links(dir, given) : NULL;
	return dir != NULL && strncmp(given, "/./", 3) != 0
		       ? mount_of_path(check, *on_host)
		       : NULL;
}

static int open_without_mount(const struct check *check, const char *given)
{
	if (given[0] != '/' && check->working_dir == NULL)
		return refuse_detached(given);
	if (begins_with_dots(given) ||
	    (given[0] != '/' &&
	     mount_of_path(check, check->working_dir) != NULL)) {
		print_path("raftfs: ", given);
		fputs(": not on a mount of raftfs; a path of the cluster "
		      "begins with /\n",
		      stderr);
		return CLI_USAGE;
	}
	const int status = leave_mount(check, given);

	return status == CLI_OK ? cli_open(check->cli) : status;
}

static int resolve(const struct check *check, const char *given, char **path)
{
	char *on_host, *dir = NULL;
	const struct host_mount *mount = find_mount(check, given, &on_host);
	int status;

	if (mount == NULL) {
		status = open_without_mount(check, given);
	} else if (check->changes && is_read_only(&mount->entry)) {
		print_path("raftfs: ", given);
		fputs(": on a read-only mount\n", stderr);
		status = CLI_FAILED;
	} else {
		status =
			open_by_mount(check,
				      &(struct operand){.given = given,
							.on_host = on_host,
							.entry = &mount->entry},
				      &dir);
	}
	if (status == CLI_OK)
		*path = mount != NULL ? join(dir != NULL ? dir : "",
					     below(mount->entry.path, on_host))
				      : join("", given);
	if (status == CLI_OK && (*path)[0] == '\0') {
		free(*path);
		*path = strdup("/");
		CHECK(*path != NULL);
	}
	free(dir);
	free(on_host);
	return status;
}

static struct check begin_check(struct cli *cli, bool changes,
				struct mounts *table)
{
	struct check check = {.cli = cli,
			      .working_dir = find_working_dir(),
			      .changes = changes};

	if (cli->host_paths == NULL)
		cli->host_paths = calloc(1, sizeof(*cli->host_paths));
	CHECK(cli->host_paths != NULL);
	if (mounts_open(table, MOUNTS_OWN))
		read_mounts(&check, table);
	return check;
}

int host_paths_resolve(struct cli *cli, const char *given, bool changes,
		       char **path)
{
	struct mounts table;
	struct check check = begin_check(cli, changes, &table);
	const int status = resolve(&check, given, path);

	end_check(&check, &table);
	return status;
}

static bool is_on_mount(const struct check *check, const char *given)
{
	char *on_host = NULL;
	const bool is = given != NULL && given[0] != '\0' &&
			find_mount(check, given, &on_host) != NULL;

	free(on_host);
	return is;
}

/* As with cp(1), "DIR/." copies the content, and "LINK/" follows the link. */
static const char *ending_of(const char *given)
{
	const char *slash = strrchr(given, '/');
	const char *name = slash != NULL ? slash + 1 : given;

	if (name[0] == '\0')
		return "/";
	return begins_with_dots(name) ? "/." : "";
}

static int convert(struct check *check, char **given, enum host_paths_use use)
{
	struct host_paths *kept = check->cli->host_paths;
	char *path;
	const int status = resolve(check, *given, &path);

	if (status != CLI_OK)
		return status;
	const bool keeps_ending = use == HOST_PATHS_READ && path[1] != '\0';

	CHECK(asprintf(given, "%s%s", path,
		       keeps_ending ? ending_of(*given) : "") > 0);
	free(path);
	kept->texts =
		reallocarray(kept->texts, kept->text_count + 1, sizeof(char *));
	CHECK(kept->texts != NULL);
	kept->texts[kept->text_count++] = *given;
	check->keeps_connection = true;
	return CLI_OK;
}

int host_paths_convert(struct cli *cli, char **paths, int count,
		       enum host_paths_use use)
{
	struct mounts table;
	struct check check = begin_check(
		cli, use == HOST_PATHS_RESTORE && !cli->is_dry, &table);
	int first = 0, status;

	while (first < count && !is_on_mount(&check, paths[first]))
		first++;
	if (first < count)
		status = convert(&check, &paths[first], use);
	else if (use == HOST_PATHS_RESTORE)
		status = host_paths_open(cli, paths, count);
	else
		status = cli_open(cli);
	for (int i = 0; first < count && i < count && status == CLI_OK; i++)
		if (i != first && paths[i] != NULL && paths[i][0] != '\0')
			status = convert(&check, &paths[i], use);
	end_check(&check, &table);
	return status;
}

bool host_paths_use_mount(const struct cli *cli)
{
	return cli->host_paths != NULL && cli->host_paths->point != NULL;
}

char *host_paths_operand(const struct cli *cli, const char *path)
{
	struct check check = {.working_dir = NULL};
	struct mounts table;
	char *operand, *whole;

	if (host_paths_use_mount(cli))
		return join(cli->host_paths->point, path);
	if (mounts_open(&table, MOUNTS_OWN))
		read_mounts(&check, &table);
	CHECK(asprintf(&whole, "%s%s", path[0] == '/' ? "" : "/", path) > 0);
	CHECK(asprintf(&operand, "%s%s", is_on_mount(&check, whole) ? "/." : "",
		       whole) > 0);
	free(whole);
	end_check(&check, &table);
	return operand;
}

static void explain_squashed_root(const struct cli *cli)
{
	struct dial_export export;

	if (cli->who.uid != 0 || cli->fs == NULL ||
	    !session_is_remote(cli->fs) || !session_export(cli->fs, &export) ||
	    export.trusts_root || export.squashes_all)
		return;
	fprintf(stderr,
		"raftfs: the cluster takes root of this host for user %" PRIu32
		"; run this command as the owner of the files (sudo -u OWNER), "
		"with their path on the mount\n",
		export.anon_uid);
}

void host_paths_end(struct cli *cli, int status)
{
	struct host_paths *kept = cli->host_paths;

	if (kept == NULL)
		return;
	if (status == CLI_FAILED)
		explain_squashed_root(cli);
	while (kept->text_count > 0)
		free(kept->texts[--kept->text_count]);
	free(kept->texts);
	free(kept->point);
	free(kept);
	cli->host_paths = NULL;
}
