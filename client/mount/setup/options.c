/* Parses and checks the command line of a mount. */
#include "client/mount/setup/options.h"

#define FUSE_USE_VERSION 312

#include <fuse3/fuse_lowlevel.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/mount/cache/cache.h"
#include "client/mount/setup/mountflags.h"
#include "common/units.h"
#include "common/value.h"
#include "common/version.h"
#include "proto/request_fields.h"

#define COMMIT_SECONDS_MAX 300
#define FAST_COMMIT_NS	   (5 * NS_PER_SEC)
#define TIMEOUT_USEFUL_NS  (100 * NS_PER_MS)
#define CACHE_USEFUL_BYTES (16 * KIB)
#define SESSION_MAX_NS	   (86400 * NS_PER_SEC)

static const struct fuse_opt option_table[] = {
	{"-f", offsetof(struct options, foreground), 1},
	{"-d", offsetof(struct options, debug), 1},
	FUSE_OPT_KEY("-d", FUSE_OPT_KEY_KEEP), /* libfuse shows the requests */
	{"-h", offsetof(struct options, help), 1},
	{"--help", offsetof(struct options, help), 1},
	{"-V", offsetof(struct options, version), 1},
	{"--version", offsetof(struct options, version), 1},
	{"attr_timeout=%s", offsetof(struct options, attr_timeout), 0},
	{"timeout=%s", offsetof(struct options, timeout), 0},
	{"session=%s", offsetof(struct options, session), 0},
	{"hard", offsetof(struct options, hard), 1},
	{"soft", offsetof(struct options, hard), -1},
	{"cache=%s", offsetof(struct options, cache), 0},
	{"commit=%s", offsetof(struct options, commit), 0},
	{"config=%s", offsetof(struct options, config), 0},
	{"subdir=%s", offsetof(struct options, subdir), 0},
	{"exclusive", offsetof(struct options, exclusive), 1},
	{"sync_dio", offsetof(struct options, sync_dio), 1},
	{"fast", offsetof(struct options, fast), 1},
	{"lease", offsetof(struct options, lease), 1},
	{"nolease", offsetof(struct options, lease), -1},
	{"nosuspend", offsetof(struct options, nosuspend), 1},
	{"inotify", offsetof(struct options, inotify), 1},
	{"window", offsetof(struct options, window), 1},
	{"_netdev", offsetof(struct options, wait), 1},
	{"fsname=%s", offsetof(struct options, fsname), 0},
	FUSE_OPT_KEY("fsname=", FUSE_OPT_KEY_OPT),
	{"subtype=%s", offsetof(struct options, subtype), 0},
	FUSE_OPT_KEY("subtype=", FUSE_OPT_KEY_OPT),
	{"max_read=%s", offsetof(struct options, max_read), 0},
	FUSE_OPT_KEY("max_read=", FUSE_OPT_KEY_OPT),
	FUSE_OPT_END,
};

/* Returns 1 to keep the option for libfuse, 0 to drop it, -1 for an error. */
static int take_option(struct options *options, const char *option)
{
	options->names_flags |= mountflags_is_flag(option);
	if (mountflags_take(&options->flags, option))
		return 0;
	if (strcmp(option, "noacl") == 0 ||
	    strcmp(option, "nouser_xattr") == 0) {
		fprintf(stderr,
			"raftfs-mount: %s: ACLs and extended attributes "
			"cannot be turned off\n",
			option);
		return -1;
	}
	return fuse_opt_add_opt(&options->others, option) == 0 ? 1 : -1;
}

/* The two operands, and every option that is not in the table. */
static int take_argument(void *data, const char *arg, int key,
			 struct fuse_args *args)
{
	struct options *options = data;
	char **operand =
		options->where == NULL ? &options->where : &options->mountpoint;

	(void)args;
	if (key != FUSE_OPT_KEY_NONOPT)
		return take_option(options, arg);
	if (*operand != NULL)
		return -1;
	*operand = strdup(arg);
	return *operand == NULL ? -1 : 0;
}

static void usage(FILE *out)
{
	fprintf(out,
		"usage: raftfs-mount [-dfhV] [-o option[,option]] "
		"SOCKET|CLUSTERDIR|CONF MOUNTPOINT\n"
		"       raftfs-mount [-dfhV] [-o option[,option]] "
		"HOST[,HOST...]:/DIR MOUNTPOINT\n"
		"       raftfs-mount -o remount[,option] MOUNTPOINT\n"
		"       raftfs-mount -u [-flnrv] MOUNTPOINT\n"
		"       raftfs-mount --upgrade [MOUNTPOINT...]\n"
		"       raftfs-mount --sleep pre|post\n"
		"       raftfs-mount --guard on|off\n"
		"  -u                  unmount, and wait until everything is "
		"committed\n"
		"  --upgrade           let running mounts go on with this "
		"program\n"
		"  --sleep             tell all mounts of a suspend; for the "
		"sleep hook\n"
		"  --guard             make the working directory immutable; "
		"for the boot\n"
		"  -f                  stay in the foreground\n"
		"  -d                  foreground, and show every request\n"
		"  -o fast             lease,commit=5: a power cut of this "
		"host "
		"can lose the\n"
		"                      last 6 s of changes that were not "
		"synced\n"
		"  -o config=FILE      with HOST:/DIR: this host's "
		"configuration\n"
		"                      (" RAFTFS_CONF ")\n"
		"  -o subdir=PATH      mount this directory of the tree (/)\n"
		"  -o exclusive        own that directory: one such mount at a "
		"time\n"
		"  -o lease            let the kernel keep attributes and "
		"names "
		"until\n"
		"                      another host changes them (default: "
		"nolease)\n"
		"  -o nosuspend        with lease: this host needs no sleep "
		"hook\n"
		"  -o attr_timeout=T   let the kernel keep attributes and "
		"names for T\n"
		"                      (0: every look asks the cluster)\n"
		"  -o timeout=T        fail a request after T (30s)\n"
		"  -o hard             let requests wait out an outage "
		"(default: soft)\n"
		"  -o session=T        free this mount's locks after a silence "
		"of T\n"
		"                      (the cluster's session_timeout)\n"
		"  -o cache=SIZE       memory for names and attributes "
		"(64MiB; 0: none)\n"
		"  -o commit=SECONDS   answer changes before they are on a "
		"majority of disks,\n"
		"                      which they are after so long or fsync "
		"(0: at once)\n"
		"  -o sync_dio         do O_DIRECT requests one after the "
		"other\n"
		"  -o inotify          raise inotify events for changes made "
		"elsewhere\n"
		"  -o window           show the default window below "
		".raftfs/at\n"
		"  -o remount          change ro, noatime and the like while "
		"mounted;\n"
		"                      alone, it revives a stopped mount\n"
		"  -o ...              any other mount option\n");
}

void options_name_source(const struct options *options, char text[PATH_MAX])
{
	const char *name =
		options->fsname != NULL ? options->fsname : options->typed;

	snprintf(text, PATH_MAX, "%s", name != NULL ? name : options->where);
	/* A list of sockets shows semicolons. */
	for (char *c = text; name == NULL && (c = strchr(c, ','));)
		*c = ';';
}

static int add_source(struct fuse_args *args, const struct options *options)
{
	char text[PATH_MAX + 16] = "-ofsname=";
	char *escaped = NULL;

	options_name_source(options, text + strlen(text));
	const int result = fuse_opt_add_opt_escaped(&escaped, text) == 0
				   ? fuse_opt_insert_arg(args, 1, escaped)
				   : -1;

	free(escaped);
	return result;
}

/* Mount options that come with every mount; a person's come after. */
bool options_add_defaults(struct options *given, bool anonymous)
{
	struct fuse_args *args = &given->args;
	char generic[MOUNTFLAGS_TEXT_BYTES];
	char options[128];

	snprintf(options, sizeof(options), "-osubtype=raftfs%s,max_read=%u%s",
		 anonymous ? "" : ",default_permissions", RAFTFS_WINDOW_BYTES,
		 geteuid() == 0 ? ",allow_other" : "");
	mountflags_for_libfuse(given->flags, generic);
	return fuse_opt_insert_arg(args, 1, generic) == 0 &&
	       add_source(args, given) == 0 &&
	       fuse_opt_insert_arg(args, 2, options) == 0;
}

static int refuse_value(const char *option, const char *text)
{
	fprintf(stderr, "raftfs-mount: %s=%s: expected %s\n", option, text,
		value_expected());
	return EXIT_USAGE;
}

static int read_cache_size(const struct options *options, uint64_t *bytes)
{
	*bytes = CACHE_BYTES_DEFAULT;
	if (options->cache == NULL ||
	    value_size(options->cache, 0, VALUE_SIZE_MAX_BYTES, bytes))
		return EXIT_SUCCESS;
	return refuse_value("cache", options->cache);
}

/* As ext4 has it: seconds, and 0 is what holds without the option. */
static int read_commit(const struct options *options, int64_t *commit_ns)
{
	*commit_ns = options->fast ? FAST_COMMIT_NS : 0;
	if (options->commit == NULL ||
	    (value_duration(options->commit, 0, COMMIT_SECONDS_MAX * NS_PER_SEC,
			    commit_ns) &&
	     *commit_ns % NS_PER_SEC == 0))
		return EXIT_SUCCESS;
	value_refuse("whole seconds from 0 to %d, such as 5, 5s or 2min",
		     COMMIT_SECONDS_MAX);
	return refuse_value("commit", options->commit);
}

static int read_timeout(struct options *options)
{
	int64_t ns = RAFTFS_TIMEOUT_NS;

	if (options->timeout != NULL &&
	    !value_duration(options->timeout, 0, VALUE_DURATION_MAX_NS, &ns))
		return refuse_value("timeout", options->timeout);
	options->is_timeout_zero = ns == 0;
	options->timeout_ns = ns == 0 ? RAFTFS_TIMEOUT_NS : ns;
	return EXIT_SUCCESS;
}

static int read_session(struct options *options)
{
	if (options->session == NULL ||
	    value_duration(options->session, REQUEST_SESSION_MIN_MS * NS_PER_MS,
			   SESSION_MAX_NS, &options->session_ns))
		return EXIT_SUCCESS;
	return refuse_value("session", options->session);
}

/* FUSE users write a huge number for "for ever", so none is too large. */
static int read_attr_timeout(struct options *options)
{
	int64_t ns = VALUE_DURATION_MAX_NS;

	if (options->attr_timeout == NULL)
		return EXIT_SUCCESS;
	if (units_parse_duration(options->attr_timeout, &ns) ==
	    RFS_ERR_INVALID) {
		value_refuse(VALUE_DURATION_FORMS);
		return refuse_value("attr_timeout", options->attr_timeout);
	}
	options->attr_timeout_s = (double)ns / NS_PER_SEC;
	return EXIT_SUCCESS;
}

/* The kernel must see every look for inotify, and attr_timeout needs no lease.
 */
static void read_lease(struct options *options)
{
	if (options->lease == 0)
		options->lease = options->fast;
	if (options->lease <= 0 ||
	    (!options->inotify && options->attr_timeout_s <= 0))
		return;
	fprintf(stderr, "raftfs-mount: lease has no effect with %s\n",
		options->inotify ? "inotify" : "attr_timeout");
	options->lease = -1;
}

static int read_values(struct options *options)
{
	if (read_attr_timeout(options) != EXIT_SUCCESS)
		return EXIT_USAGE;
	read_lease(options);
	/* An unset variable in a script must not mount the whole tree. */
	if (options->subdir != NULL && *options->subdir == '\0') {
		fprintf(stderr, "raftfs-mount: subdir= needs a path\n");
		return EXIT_USAGE;
	}
	int status = read_cache_size(options, &options->cache_bytes);

	if (status == EXIT_SUCCESS)
		status = read_commit(options, &options->commit_ns);
	if (status == EXIT_SUCCESS)
		status = read_timeout(options);
	if (status == EXIT_SUCCESS)
		status = read_session(options);
	return status;
}

bool options_suit_new_mount(const struct options *options)
{
	if (options->is_timeout_zero && options->hard <= 0) {
		value_refuse("more than 0; the option hard waits without a "
			     "limit");
		refuse_value("timeout", options->timeout);
		return false;
	}
	/* libfuse ends a mount whose answer to INIT has another value. */
	if (options->max_read != NULL &&
	    strtoull(options->max_read, NULL, 10) != RAFTFS_WINDOW_BYTES) {
		value_refuse("%u; leave this option out", RAFTFS_WINDOW_BYTES);
		refuse_value("max_read", options->max_read);
		return false;
	}
	if (options->timeout_ns < TIMEOUT_USEFUL_NS && options->hard <= 0)
		fprintf(stderr,
			"raftfs-mount: timeout=%s: calls will fail whenever a "
			"commit takes longer; the default is 30s\n",
			options->timeout);
	if (options->subtype != NULL && strcmp(options->subtype, "raftfs") != 0)
		fprintf(stderr,
			"raftfs-mount: subtype=%s: umount will not wait for "
			"this mount's changes; leave this option out\n",
			options->subtype);
	if (options->cache_bytes > 0 &&
	    options->cache_bytes < CACHE_USEFUL_BYTES)
		fprintf(stderr,
			"raftfs-mount: cache=%s means only %" PRIu64
			" bytes; write a size such as 64MiB\n",
			options->cache, options->cache_bytes);
	return true;
}

void options_list_settings(const struct options *options, bool all,
			   char text[MOUNTCTL_TEXT_BYTES])
{
	char commit[40] = "";
	char timeout[40] = "";
	char session[40] = "";
	char cache[40] = "";
	char attr_timeout[40] = "";
	char subdir[MOUNTCTL_TEXT_BYTES / 2] = "";

	if (all || options->fast || options->commit != NULL)
		snprintf(commit, sizeof(commit), "commit=%" PRId64 ",",
			 options->commit_ns / NS_PER_SEC);
	if (all || options->timeout != NULL)
		snprintf(timeout, sizeof(timeout), "timeout=%" PRId64 "ms,",
			 options->timeout_ns / NS_PER_MS);
	if (options->session != NULL)
		snprintf(session, sizeof(session), "session=%" PRId64 "ms,",
			 options->session_ns / NS_PER_MS);
	if (all || options->cache != NULL)
		snprintf(cache, sizeof(cache), "cache=%" PRIu64 ",",
			 options->cache_bytes);
	if (all || options->attr_timeout != NULL)
		snprintf(attr_timeout, sizeof(attr_timeout), "attr_timeout=%g,",
			 options->attr_timeout_s);
	if (all || options->subdir != NULL)
		snprintf(subdir, sizeof(subdir), "subdir=%.1000s,",
			 options->subdir != NULL ? options->subdir : "/");
	snprintf(text, MOUNTCTL_TEXT_BYTES, "%s%s%s%s%s%s%s%s%s%s%s%s%s%s",
		 commit, timeout, session, cache, attr_timeout, subdir,
		 options->hard > 0	    ? "hard,"
		 : all || options->hard < 0 ? "soft,"
					    : "",
		 options->lease > 0	     ? "lease,"
		 : all || options->lease < 0 ? "nolease,"
					     : "",
		 options->exclusive ? "exclusive," : "",
		 options->nosuspend ? "nosuspend," : "",
		 options->sync_dio ? "sync_dio," : "",
		 options->inotify ? "inotify," : "",
		 options->window ? "window," : "",
		 options->others != NULL ? options->others : "");
}

static int check(const struct options *options, int parsed)
{
	if (options->help) {
		usage(stdout);
		return EXIT_SUCCESS;
	}
	if (options->version) {
		printf(OPTIONS_BEFORE_RELEASE
			       RAFTFS_VERSION OPTIONS_AFTER_RELEASE "%s\n",
		       fuse_pkgversion());
		return EXIT_SUCCESS;
	}
	if (parsed != 0 || options->where == NULL) {
		usage(stderr);
		return EXIT_USAGE;
	}
	if (options->mountpoint == NULL && !(options->flags & MS_REMOUNT)) {
		fprintf(stderr, "raftfs-mount: no mount point given\n");
		usage(stderr);
		return EXIT_USAGE;
	}
	return -1;
}

bool options_parse(int argc, char **argv, struct options *options, int *status)
{
	*options = (struct options){.flags = MOUNTFLAGS_DEFAULT,
				    .args = FUSE_ARGS_INIT(argc, argv)};
	*status = check(options, fuse_opt_parse(&options->args, options,
						option_table, take_argument));
	if (*status >= 0)
		return false;
	*status = read_values(options);
	return *status == EXIT_SUCCESS;
}

void options_free(struct options *options)
{
	free(options->where);
	free(options->typed);
	free(options->config);
	free(options->fsname);
	free(options->subtype);
	free(options->max_read);
	free(options->cache);
	free(options->commit);
	free(options->attr_timeout);
	free(options->subdir);
	free(options->mountpoint);
	free(options->others);
	free(options->timeout);
	free(options->session);
	fuse_opt_free_args(&options->args);
}
