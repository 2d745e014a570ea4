/* Writes saved permissions as text, and compares such text with local files. */
#include "client/mount/file/unsent_reach.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "common/check.h"
#include "common/list.h"
#include "common/reach.h"
#include "storaged/core/auth/acl.h"

#define EXIT_USAGE 2

/* --- the mount's side --- */

/* As the unsent changes have left it. */
static struct bytes access_acl_of(const struct unsent_inode *inode)
{
	const struct unsent_step *step;
	struct bytes acl = inode->access_acl;

	DL_FOREACH (inode->steps, step)
		if (bytes_is_text(step->name, UNSENT_ACCESS_ACL))
			acl = step->kind == UNSENT_SET_XATTR
				      ? step->data
				      : (struct bytes){0};
	return acl;
}

static void print_gate(FILE *out, const struct unsent_inode *inode)
{
	const struct raftfs_attr *attr = &inode->attr;
	const struct bytes acl = access_acl_of(inode);

	if (!inode->is_new && !inode->is_found) {
		/* With an unsent mode, the inode's number proves nothing. */
		const bool is_closed = (inode->set_mask & COMMAND_SET_MODE) &&
				       (attr->mode & (S_IXGRP | S_IXOTH)) !=
					       (S_IXGRP | S_IXOTH);

		fprintf(out, "i%" PRIu64, is_closed ? 0 : inode->ino);
		return;
	}
	fprintf(out, "%" PRIu32 ":%" PRIu32 ":%o:", attr->uid, attr->gid,
		attr->mode & ALLPERMS);
	for (size_t i = 0; i < acl.bytes; i++)
		fprintf(out, "%02x", acl.data[i]);
}

void unsent_reach_print(FILE *out, const struct unsent_name *name)
{
	if (name->dir->names != NULL)
		unsent_reach_print(out, name->dir->names);
	else
		print_gate(out, name->dir);
	fputc('/', out);
	print_gate(out, name->inode);
}

/* --- the script's side --- */

/* One component of the path. */
struct level {
	struct reach_gate saved, present;
	uint8_t saved_acl[ACL_IMAGE_MAX_BYTES];
	uint8_t present_acl[ACL_IMAGE_MAX_BYTES];
	bool is_known;	    /* `saved` is set */
	uint64_t saved_ino; /* only if it is not */
	uint64_t present_ino;
};

static bool take_number(char **text, int base, uint32_t *number)
{
	const char *start = *text;
	const unsigned long long value = strtoull(start, text, base);

	*number = (uint32_t)value;
	return *text != start && value <= UINT32_MAX && *(*text)++ == ':';
}

static bool parse_gate(char *text, struct level *level)
{
	struct reach_gate *gate = &level->saved;

	gate->acl = level->saved_acl;
	level->is_known = text[0] != 'i';
	if (!level->is_known) {
		level->saved_ino = strtoull(text + 1, &text, 10);
		return *text == '\0';
	}
	return take_number(&text, 10, &gate->uid) &&
	       take_number(&text, 10, &gate->gid) &&
	       take_number(&text, 8, &gate->mode) &&
	       sodium_hex2bin(gate->acl, sizeof(level->saved_acl), text,
			      strlen(text), NULL, &gate->acl_bytes, NULL) == 0;
}

static bool fail_errno(const char *path)
{
	fprintf(stderr, "raftfs-mount: cannot check who can reach %s: %s\n",
		path, strerror(errno));
	return false;
}

static bool read_present(const char *path, struct level *level)
{
	struct stat st;

	if (lstat(path, &st) != 0)
		return fail_errno(path);
	const ssize_t bytes =
		lgetxattr(path, UNSENT_ACCESS_ACL, level->present_acl,
			  sizeof(level->present_acl));

	if (bytes < 0 && errno != ENODATA && errno != ENOTSUP)
		return fail_errno(path);
	level->present_ino = st.st_ino;
	level->present = (struct reach_gate){
		.uid = st.st_uid,
		.gid = st.st_gid,
		.mode = st.st_mode,
		.acl = level->present_acl,
		.acl_bytes = bytes > 0 ? (size_t)bytes : 0,
	};
	return true;
}

/* An unknown directory stands for itself if it is still there. Otherwise it may
 * have admitted only the file's owner. The mount point is never replaced. */
static bool may_put(char *path, struct level *levels, size_t count)
{
	const struct level *file = &levels[count - 1];
	struct reach_move move = {.file = file->is_known ? &file->saved : NULL,
				  .caller_uid = geteuid()};
	char *slash = path;

	for (struct level *at = levels; at < file; at++, *slash++ = '/') {
		slash = strchr(slash, '/');
		*slash = '\0';
		if (!read_present(path, at))
			return false;
		if (!at->is_known)
			at->saved =
				at == levels || at->saved_ino == at->present_ino
					? at->present
					: (struct reach_gate){
						  .uid = file->saved.uid,
						  .mode = S_IRWXU};
		at->saved.above = move.then;
		at->present.above = move.now;
		move.then = &at->saved;
		move.now = &at->present;
	}
	return reach_find_lost(&move) == NULL;
}

static bool may_renew(const char *path, struct level *dir)
{
	return dir->is_known && read_present(path, dir) &&
	       !reach_is_wider(&dir->saved, &dir->present, REACH_LOOK,
			       geteuid());
}

static bool set_rights(const char *path, struct level *file)
{
	struct reach_gate *gate = &file->saved;

	if (!read_present(path, file))
		return false;
	if (!file->is_known || S_ISLNK(file->present.mode))
		return true;
	if (gate->uid != file->present.uid)
		gate->mode &= ~(uint32_t)S_ISUID;
	if (gate->gid != file->present.gid) {
		gate->mode &= ~(uint32_t)S_ISGID;
		reach_change_group(gate, file->present.gid, geteuid());
	}
	if (gate->acl_bytes == 0)
		(void)lremovexattr(path, UNSENT_ACCESS_ACL);
	else if (lsetxattr(path, UNSENT_ACCESS_ACL, gate->acl, gate->acl_bytes,
			   0) != 0)
		gate->mode &= ~(uint32_t)(S_IRWXG | S_IRWXO);
	return chmod(path, gate->mode) == 0 || fail_errno(path);
}

static size_t count_components(const char *text)
{
	size_t count = 1;

	for (; *text != '\0'; text++)
		count += *text == '/';
	return count;
}

static int refuse_usage(void)
{
	fputs("raftfs-mount: --reach is for restore.sh: --reach "
	      "put|renew|set PATH WAY\n",
	      stderr);
	return EXIT_USAGE;
}

static int answer(const char *verb, char *path, struct level *levels,
		  size_t count)
{
	bool is_yes;

	if (strcmp(verb, "put") == 0)
		is_yes = may_put(path, levels, count);
	else if (strcmp(verb, "renew") == 0)
		is_yes = may_renew(path, &levels[count - 1]);
	else if (strcmp(verb, "set") == 0)
		is_yes = set_rights(path, &levels[count - 1]);
	else
		return refuse_usage();
	return is_yes ? EXIT_SUCCESS : EXIT_FAILURE;
}

int unsent_reach_main(int argc, char **argv)
{
	if (argc != 4 || count_components(argv[2]) != count_components(argv[3]))
		return refuse_usage();
	const size_t count = count_components(argv[2]);
	struct level *levels = calloc(count, sizeof(*levels));
	char *gate = argv[3];
	bool is_valid = true;

	CHECK(levels != NULL);
	for (size_t i = 0; i < count && is_valid; i++) {
		char *end = strchrnul(gate, '/');

		*end = '\0';
		is_valid = parse_gate(gate, &levels[i]);
		gate = end + 1;
	}
	const int status = is_valid ? answer(argv[1], argv[2], levels, count)
				    : refuse_usage();

	free(levels);
	return status;
}
