/* Finds and runs the owner's programs in a directory beside raftfs.conf.
 *
 * A program runs only if nobody but root and the caller can change it. It gets
 * no argument. Each field of its event is in a JSON object on standard input,
 * and in a variable: "code" becomes RAFTFS_CODE. The other variables are PATH
 * and HOME, so a test from a shell runs as the service does. The program's
 * output goes to the caller's standard error.
 *
 * One thread may use these functions.
 */
#ifndef RAFTFS_CLIENT_CLI_HOOKS_H
#define RAFTFS_CLIENT_CLI_HOOKS_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/config/config.h"

#define HOOKS_MAX	    8
#define HOOKS_NAME_BYTES    48
#define HOOKS_FAILURE_BYTES 200
#define HOOKS_FIELDS_MAX    20

struct hook {
	char name[HOOKS_NAME_BYTES]; /* printable, and cut if it is too long */
	char path[PATH_MAX];	     /* without symbolic links */
	/* Why it must not run, as the rest of a sentence about it; or "". */
	char flaw[HOOKS_FAILURE_BYTES];
	int64_t changed_wall_ns; /* the last change of it or its directory */
};

struct hooks {
	char dir[CONFIG_PATH_MAX + 16];
	bool has_dir;
	size_t count;
	struct hook hook[HOOKS_MAX]; /* by name */
};

/* Lists the programs in the directory `name` beside the configuration. Hidden
 * files, copies that editors and packages leave, and files that are neither
 * executable nor scripts, are no programs. A directory that cannot be read is
 * listed as one program with a flaw. */
void hooks_find(const struct config *config, const char *name,
		struct hooks *hooks);

/* An event is an array of fields, which ends with a key of NULL. */
struct hook_field {
	const char *key;
	const char *text;
};

/* A program that was started. Idle when zeroed. */
struct hook_run {
	pid_t pid; /* also its process group; 0 once it has ended */
	int64_t limit_ns;
	int64_t began_raw_ns;
	bool is_late; /* it has been told to end */
	/* As the rest of a sentence about the program; "" after a success. It
	 * has none of the program's output, because all users see a status. */
	char failure[HOOKS_FAILURE_BYTES];
};

/* Starts the program, with limit_ns to finish. If that fails, the run has
 * ended. A signal that ends the caller is passed on to the program. */
void hooks_start(const struct hook *hook, const struct hook_field *event,
		 int64_t limit_ns, struct hook_run *run);

/* Returns true if the run has ended; it never waits. It also kills a program
 * that is past its limit, so call it every HOOKS_POLL_US. */
#define HOOKS_POLL_US 50000
bool hooks_has_ended(struct hook_run *run);

/* Like hooks_start(), but waits for the end. Returns true after a success. */
bool hooks_run(const struct hook *hook, const struct hook_field *event,
	       int64_t limit_ns, struct hook_run *run);

#endif
