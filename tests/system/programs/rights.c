/* Does raftfs allow and refuse what a local file system does?
 *
 *	rights LOCAL MOUNT SOCKET RAFTFS
 *
 * One table of operations, each by the owner, by a member of the group, by
 * somebody else and by root (all at the same time), on directories and files of
 * several modes. Each is
 * done with system calls in LOCAL, a directory of a local file system, and in
 * MOUNT, an empty directory in the root of a mounted tree; then with libraftfs
 * through SOCKET, and, if there is one, with the command of the program RAFTFS.
 * Error, owners, modes, links and sizes must be the same as in LOCAL.
 */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <libgen.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "client/lib/raftfs.h"
#include "common/check.h"

#define OWNER	    1000u
#define GROUP	    50u /* of the owner and of the member */
#define STRANGERS   77u /* a group of nobody here */
#define STATE_BYTES 600

/* In the directory "d" of each case: "f", a file of the mode under test; "g", a
 * file of root; "s", a directory of the owner. "n" is a free name, and "e" a
 * directory beside "d" that anybody may write to. */
enum op {
	READ,
	WRITE,
	TRUNCATE,
	OPEN_TRUNC,
	CHMOD,
	CHMOD_SGID,
	CHOWN_SAME,
	CHOWN_OTHER,
	CHGRP_OWN,
	CHGRP_STRANGERS,
	TOUCH,
	SET_TIMES,
	GET_USER,
	GET_TRUSTED,
	LIST_ATTRS,
	SET_USER,
	SET_TRUSTED,
	SET_USER_FIFO,
	LINK,
	GET_ACL,
	SET_ACL,
	SET_ACL_MODE,
	SET_DEFAULT,
	REMOVE_ACL,
	GET_CAPS,
	SET_CAPS,
	/* From here on on names in "d". */
	STAT,
	LIST,
	CREATE,
	CREATE_SGID,
	CREATE_READ_ONLY,
	MKDIR,
	MKFIFO,
	MKDEV,
	SYMLINK,
	UNLINK,
	UNLINK_ROOTS,
	RMDIR,
	RENAME,
	RENAME_OVER,
	EXCHANGE,
	MOVE_DIR,
	OPS,
};

static const char *const op_names[OPS] = {
	[READ] = "read",
	[WRITE] = "write",
	[TRUNCATE] = "truncate",
	[OPEN_TRUNC] = "open(O_TRUNC)",
	[CHMOD] = "chmod",
	[CHMOD_SGID] = "chmod g+s",
	[CHOWN_SAME] = "chown to the present owner",
	[CHOWN_OTHER] = "chown to another",
	[CHGRP_OWN] = "chgrp to the owner's group",
	[CHGRP_STRANGERS] = "chgrp to a foreign group",
	[TOUCH] = "touch",
	[SET_TIMES] = "utimensat",
	[GET_USER] = "getxattr user.a",
	[GET_TRUSTED] = "getxattr trusted.a",
	[LIST_ATTRS] = "listxattr",
	[SET_USER] = "setxattr user.b",
	[SET_TRUSTED] = "setxattr trusted.b",
	[SET_USER_FIFO] = "setxattr user.b of a fifo",
	[LINK] = "link",
	[GET_ACL] = "getxattr of an ACL",
	[SET_ACL] = "set an ACL",
	[SET_ACL_MODE] = "set an ACL that is only a mode",
	[SET_DEFAULT] = "set a default ACL",
	[REMOVE_ACL] = "remove an ACL",
	[GET_CAPS] = "get capabilities",
	[SET_CAPS] = "set capabilities",
	[STAT] = "stat",
	[LIST] = "readdir",
	[CREATE] = "create",
	[CREATE_SGID] = "create set-gid",
	[CREATE_READ_ONLY] = "create 0444 and write",
	[MKDIR] = "mkdir",
	[MKFIFO] = "mkfifo",
	[MKDEV] = "mknod of a device",
	[SYMLINK] = "symlink",
	[UNLINK] = "unlink",
	[UNLINK_ROOTS] = "unlink root's file",
	[RMDIR] = "rmdir",
	[RENAME] = "rename",
	[RENAME_OVER] = "rename over root's file",
	[EXCHANGE] = "exchange with root's file",
	[MOVE_DIR] = "rename a directory to another parent",
};

struct role {
	const char *name;
	uid_t uid;
	gid_t group; /* supplementary */
};
static const struct role roles[] = {
	{"the owner", OWNER, GROUP},
	{"a member", 1001, GROUP},
	{"a stranger", 1002, 1002},
	{"root", 0, 0},
};
#define ROLES (sizeof(roles) / sizeof(roles[0]))

struct file_kind {
	mode_t mode;
	bool has_acl;
	bool has_caps;
};
static const struct file_kind file_kinds[] = {
	{.mode = 0640},
	{.mode = 0666},
	{.mode = 0604},
	{.mode = 0444},
	{.mode = 06777},
	{.mode = 0660, .has_acl = true},
	{.mode = 02777, .has_acl = true},
	{.mode = 0755, .has_caps = true},
};
struct dir_kind {
	mode_t mode;
	uid_t uid;
	gid_t gid;
	bool has_acl; /* and a default one */
};
static const struct dir_kind dir_kinds[] = {
	{0777, 0, 0, false},	      {01777, 0, 0, false},
	{02777, 0, STRANGERS, false}, {0775, OWNER, GROUP, false},
	{0711, 0, 0, false},	      {0744, 0, 0, false},
	{01775, OWNER, GROUP, false}, {0700, OWNER, GROUP, false},
	{0770, 0, GROUP, true},
};
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

enum how { CALLS, LIBRARY, COMMAND };

/* One case: who does what to what, and what came of it. */
struct one {
	enum op op;
	const struct role *role;
	const struct file_kind *file;
	const struct dir_kind *dir;
	unsigned int number; /* its directory */
	int err;
	long value;
};

struct outcome {
	int err;
	long value;
	char state[STATE_BYTES];
};

struct place {
	const char *name;
	const char *path;
	enum how how;
};

static const char *socket_path, *program;
static int program_fd;

/* --- ACLs and capabilities, as their extended attributes have them --- */

#define ACCESS_ACL   "system.posix_acl_access"
#define DEFAULT_ACL  "system.posix_acl_default"
#define CAPABILITIES "security.capability"

#define ENTRY(tag, perm, id)                                                   \
	tag, 0, perm, 0, (id) & 0xff, (id) >> 8 & 0xff, (id) >> 16 & 0xff,     \
		(id) >> 24 & 0xff
#define NO_ID 0xffffffffu

/* The member may read and write, group 1002 (of the stranger) only read; the
 * owning group may do nothing. */
static const uint8_t acl[] = {
	2,
	0,
	0,
	0,
	ENTRY(0x01, 6, NO_ID),
	ENTRY(0x02, 7, 1001u),
	ENTRY(0x04, 0, NO_ID),
	ENTRY(0x08, 4, 1002u),
	ENTRY(0x10, 7, NO_ID),
	ENTRY(0x20, 0, NO_ID),
};
/* u::rwx,g::r-x,o::r-- */
static const uint8_t small_acl[] = {
	2,
	0,
	0,
	0,
	ENTRY(0x01, 7, NO_ID),
	ENTRY(0x04, 5, NO_ID),
	ENTRY(0x20, 4, NO_ID),
};
/* cap_net_bind_service=ep */
static const uint8_t caps[20] = {1, 0, 0, 2, 0, 4};

/* ---- with system calls ----------------------------------------------------
 */

static int opened(const char *path, int flags, mode_t mode, const char *data)
{
	int fd = open(path, flags | O_CLOEXEC, mode);
	int result = fd;
	char byte;

	if (fd >= 0 && data != NULL)
		result = (int)write(fd, data, strlen(data));
	else if (fd >= 0 && (flags & O_ACCMODE) == O_RDONLY)
		result = (int)read(fd, &byte, 1);
	if (fd >= 0)
		close(fd);
	return result;
}

static int call_on_file(enum op op, long *value)
{
	const struct timespec old[2] = {{1, 0}, {2, 0}};
	char names[400];

	switch (op) {
	case READ:
		return opened("f", O_RDONLY, 0, NULL);
	case WRITE:
		return opened("f", O_WRONLY, 0, "yy");
	case TRUNCATE:
		return truncate("f", 0);
	case OPEN_TRUNC:
		return opened("f", O_WRONLY | O_TRUNC, 0, NULL);
	case CHMOD:
		return chmod("f", 0600);
	case CHMOD_SGID:
		return chmod("f", 02755);
	case CHOWN_SAME:
		return chown("f", OWNER, (gid_t)-1);
	case CHOWN_OTHER:
		return chown("f", 1001, (gid_t)-1);
	case CHGRP_OWN:
		return chown("f", (uid_t)-1, GROUP);
	case CHGRP_STRANGERS:
		return chown("f", (uid_t)-1, STRANGERS);
	case TOUCH:
		return utimensat(AT_FDCWD, "f", NULL, 0);
	case SET_TIMES:
		return utimensat(AT_FDCWD, "f", old, 0);
	case GET_USER:
		return (int)getxattr("f", "user.a", names, sizeof(names));
	case GET_TRUSTED:
		return (int)getxattr("f", "trusted.a", names, sizeof(names));
	case LIST_ATTRS:
		*value = listxattr("f", names, sizeof(names));
		return (int)*value;
	case SET_USER:
		return setxattr("f", "user.b", "v", 1, 0);
	case SET_TRUSTED:
		return setxattr("f", "trusted.b", "v", 1, 0);
	case SET_USER_FIFO:
		return setxattr("p", "user.b", "v", 1, 0);
	case GET_ACL:
		*value = getxattr("f", ACCESS_ACL, names, sizeof(names));
		return (int)*value;
	case SET_ACL:
		return setxattr("f", ACCESS_ACL, acl, sizeof(acl), 0);
	case SET_ACL_MODE:
		return setxattr("f", ACCESS_ACL, small_acl, sizeof(small_acl),
				0);
	case SET_DEFAULT:
		return setxattr("f", DEFAULT_ACL, acl, sizeof(acl), 0);
	case REMOVE_ACL:
		return removexattr("f", ACCESS_ACL);
	case GET_CAPS:
		*value = getxattr("f", CAPABILITIES, names, sizeof(names));
		return (int)*value;
	case SET_CAPS:
		return setxattr("f", CAPABILITIES, caps, sizeof(caps), 0);
	default:
		return link("f", "../e/n");
	}
}

static int call_list(void)
{
	int fd = open("d", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd >= 0)
		close(fd);
	return fd;
}

static int call_on_name(enum op op)
{
	struct stat st;

	switch (op) {
	case STAT:
		return stat("f", &st);
	case LIST:
		return call_list();
	case CREATE:
		return opened("n", O_WRONLY | O_CREAT | O_EXCL, 0644, NULL);
	case CREATE_SGID:
		return opened("n", O_WRONLY | O_CREAT | O_EXCL, 02755, NULL);
	case CREATE_READ_ONLY:
		return opened("n", O_WRONLY | O_CREAT | O_EXCL, 0444, "xyz");
	case MKDIR:
		return mkdir("n", 0755);
	case MKFIFO:
		return mkfifo("n", 0644);
	case MKDEV:
		return mknod("n", S_IFCHR | 0600, makedev(1, 3));
	case SYMLINK:
		return symlink("target", "n");
	case UNLINK:
		return unlink("f");
	case UNLINK_ROOTS:
		return unlink("g");
	case RMDIR:
		return rmdir("s");
	case RENAME:
		return rename("f", "n");
	case RENAME_OVER:
		return rename("f", "g");
	case EXCHANGE:
		return renameat2(AT_FDCWD, "f", AT_FDCWD, "g", RENAME_EXCHANGE);
	default:
		return rename("s", "../e/s");
	}
}

/* The working directory was entered by root. Names in it still need search
 * permission. */
static void with_calls(struct one *one)
{
	int result = one->op < STAT ? call_on_file(one->op, &one->value)
				    : call_on_name(one->op);

	one->err = result < 0 ? errno : 0;
}

/* ---- with libraftfs --------------------------------------------------------
 */

struct session {
	struct raftfs *fs;
	struct raftfs_who who;
	uint64_t dir, beside; /* "d" and "e" */
};

static enum rfs_err find(const struct session *s, const char *name,
			 uint64_t *ino)
{
	struct raftfs_attr attr = {.ino = 0};
	enum rfs_err err = raftfs_lookup(s->fs, s->dir, name, &attr);

	*ino = attr.ino;
	return err;
}

static enum rfs_err set(const struct session *s, uint64_t ino, uint32_t mask,
			struct raftfs_attr want)
{
	struct raftfs_attr attr;

	return raftfs_setattr(s->fs, s->who, ino, &want, mask, &attr);
}

static enum rfs_err lib_set(const struct session *s, enum op op, uint64_t ino)
{
	const uint32_t now = RAFTFS_SET_ATIME_NOW | RAFTFS_SET_MTIME_NOW;
	struct raftfs_attr want = {.atime_ns = 1, .mtime_ns = 2};

	switch (op) {
	case TRUNCATE:
	case OPEN_TRUNC:
		return set(s, ino, RAFTFS_SET_SIZE, want);
	case CHMOD:
		want.mode = 0600;
		return set(s, ino, RAFTFS_SET_MODE, want);
	case CHMOD_SGID:
		want.mode = 02755;
		return set(s, ino, RAFTFS_SET_MODE, want);
	case CHOWN_SAME:
	case CHOWN_OTHER:
		want.uid = op == CHOWN_SAME ? OWNER : 1001;
		return set(s, ino, RAFTFS_SET_UID, want);
	case CHGRP_OWN:
	case CHGRP_STRANGERS:
		want.gid = op == CHGRP_OWN ? GROUP : STRANGERS;
		return set(s, ino, RAFTFS_SET_GID, want);
	case TOUCH:
		return set(s, ino, now, want);
	default:
		return set(s, ino, RAFTFS_SET_ATIME | RAFTFS_SET_MTIME, want);
	}
}

static enum rfs_err lib_acl(const struct session *s, enum op op, uint64_t ino,
			    long *value)
{
	const char *name = op == SET_DEFAULT		      ? DEFAULT_ACL
			   : op == GET_CAPS || op == SET_CAPS ? CAPABILITIES
							      : ACCESS_ACL;
	char bytes[400];
	size_t got = 0;
	enum rfs_err err;

	switch (op) {
	case GET_ACL:
	case GET_CAPS:
		err = raftfs_getxattr(s->fs, ino, name, bytes, sizeof(bytes),
				      &got);
		*value = err == RFS_ERR_OK ? (long)got : -1;
		return err;
	case REMOVE_ACL:
		return raftfs_removexattr(s->fs, s->who, ino, name);
	case SET_ACL_MODE:
		return raftfs_setxattr(s->fs, s->who, ino, name, small_acl,
				       sizeof(small_acl), 0);
	case SET_CAPS:
		return raftfs_setxattr(s->fs, s->who, ino, name, caps,
				       sizeof(caps), 0);
	default:
		return raftfs_setxattr(s->fs, s->who, ino, name, acl,
				       sizeof(acl), 0);
	}
}

static enum rfs_err lib_on_file(const struct session *s, enum op op,
				long *value)
{
	struct raftfs_attr attr;
	char names[400];
	size_t got = 0;
	uint64_t ino;
	enum rfs_err err = find(s, op == SET_USER_FIFO ? "p" : "f", &ino);

	if (err != RFS_ERR_OK)
		return err;
	if (op >= GET_ACL)
		return lib_acl(s, op, ino, value);
	switch (op) {
	case READ:
		return raftfs_read(s->fs, ino, 0, names, 1, &got);
	case WRITE:
		return raftfs_write(s->fs, s->who, ino, 0, "yy", 2);
	case GET_USER:
		return raftfs_getxattr(s->fs, ino, "user.a", names,
				       sizeof(names), &got);
	case GET_TRUSTED:
		return raftfs_getxattr(s->fs, ino, "trusted.a", names,
				       sizeof(names), &got);
	case LIST_ATTRS:
		err = raftfs_listxattr(s->fs, ino, names, sizeof(names), &got);
		*value = (long)got;
		return err;
	case SET_USER:
	case SET_USER_FIFO:
		return raftfs_setxattr(s->fs, s->who, ino, "user.b", "v", 1, 0);
	case SET_TRUSTED:
		return raftfs_setxattr(s->fs, s->who, ino, "trusted.b", "v", 1,
				       0);
	case LINK:
		return raftfs_link(s->fs, s->who, ino, s->beside, "n", &attr);
	default:
		return lib_set(s, op, ino);
	}
}

static enum rfs_err lib_make(const struct session *s, enum op op)
{
	struct raftfs_new as = {.who = s->who, .mode = 0644, .exclusive = true};
	struct raftfs_attr attr;
	enum rfs_err err;

	switch (op) {
	case CREATE_SGID:
		as.mode = 02755;
		return raftfs_create(s->fs, s->dir, "n", &as, &attr);
	case CREATE_READ_ONLY:
		as.mode = 0444;
		err = raftfs_create(s->fs, s->dir, "n", &as, &attr);
		return err != RFS_ERR_OK ? err
					 : raftfs_write(s->fs, s->who, attr.ino,
							0, "xyz", 3);
	case MKDIR:
		as.mode = 0755;
		return raftfs_mkdir(s->fs, s->dir, "n", &as, &attr);
	case MKFIFO:
		as.mode |= S_IFIFO;
		return raftfs_mknod(s->fs, s->dir, "n", &as, &attr);
	case MKDEV:
		as.mode = S_IFCHR | 0600;
		as.rdev = makedev(1, 3);
		return raftfs_mknod(s->fs, s->dir, "n", &as, &attr);
	case SYMLINK:
		return raftfs_symlink(s->fs, s->dir, "n", "target", &as, &attr);
	default:
		return raftfs_create(s->fs, s->dir, "n", &as, &attr);
	}
}

static enum rfs_err lib_on_name(const struct session *s, enum op op)
{
	struct raftfs_page page;
	enum rfs_err err;
	uint64_t ino;

	switch (op) {
	case STAT:
		return find(s, "f", &ino);
	case LIST:
		err = raftfs_readdir(s->fs, s->dir, 0, false, &page);
		if (err == RFS_ERR_OK)
			raftfs_page_free(&page);
		return err;
	case UNLINK:
		return raftfs_unlink(s->fs, s->who, s->dir, "f");
	case UNLINK_ROOTS:
		return raftfs_unlink(s->fs, s->who, s->dir, "g");
	case RMDIR:
		return raftfs_rmdir(s->fs, s->who, s->dir, "s");
	case RENAME:
		return raftfs_rename(s->fs, s->who, s->dir, "f", s->dir, "n",
				     0);
	case RENAME_OVER:
		return raftfs_rename(s->fs, s->who, s->dir, "f", s->dir, "g",
				     0);
	case EXCHANGE:
		return raftfs_rename(s->fs, s->who, s->dir, "f", s->dir, "g",
				     RENAME_EXCHANGE);
	case MOVE_DIR:
		return raftfs_rename(s->fs, s->who, s->dir, "s", s->beside, "s",
				     0);
	default:
		return lib_make(s, op);
	}
}

static void with_library(struct one *one, const char *in_tree)
{
	struct session s = {.who = {one->role->uid, one->role->uid}};
	char path[200];
	struct raftfs_attr attr;

	CHECK(raftfs_open("./files.sock", &s.fs) == RFS_ERR_OK);
	snprintf(path, sizeof(path), "%s/%u/d", in_tree, one->number);
	CHECK(raftfs_walk(s.fs, path, true, &attr) == RFS_ERR_OK);
	s.dir = attr.ino;
	path[strlen(path) - 1] = 'e';
	CHECK(raftfs_walk(s.fs, path, true, &attr) == RFS_ERR_OK);
	s.beside = attr.ino;
	one->err = rfs_err_errno(one->op < STAT
					 ? lib_on_file(&s, one->op, &one->value)
					 : lib_on_name(&s, one->op));
	raftfs_close(s.fs);
}

/* ---- with the command ------------------------------------------------------
 */

/* Operands: names in "d", but "target". NULL: there is no such command. */
static const char *const commands[OPS][4] = {
	[READ] = {"cat", "f"},
	[LIST] = {"ls", "."},
	[STAT] = {"stat", "f"},
	[MKDIR] = {"mkdir", "n"},
	[SYMLINK] = {"ln", "-s", "target", "n"},
	[UNLINK] = {"rm", "f"},
	[UNLINK_ROOTS] = {"rm", "g"},
	[RENAME] = {"mv", "f", "n"},
	[RENAME_OVER] = {"mv", "f", "g"},
	[MOVE_DIR] = {"mv", "s", "../e/s"},
	[LINK] = {"ln", "f", "../e/n"},
};

static void with_command(struct one *one, const char *in_tree)
{
	char operands[4][200];
	char *arguments[8] = {(char *)program, "-s", "./files.sock"};
	size_t count = 3;

	for (size_t i = 0; i < 4 && commands[one->op][i] != NULL; i++) {
		const char *word = commands[one->op][i];
		bool is_name =
			i > 0 && word[0] != '-' && strcmp(word, "target") != 0;

		if (is_name)
			snprintf(operands[i], sizeof(operands[i]), "%s/%u/d/%s",
				 in_tree, one->number, word);
		else
			snprintf(operands[i], sizeof(operands[i]), "%s", word);
		arguments[count++] = operands[i];
	}
	int null = open("/dev/null", O_WRONLY | O_CLOEXEC);

	dup2(null, STDOUT_FILENO);
	dup2(null, STDERR_FILENO);
	fexecve(program_fd, arguments, environ);
	_exit(127);
}

/* ---- one case
 * ---------------------------------------------------------------- */

static void must(int result, const char *what)
{
	if (result >= 0)
		return;
	perror(what);
	exit(2);
}

static void make_file(const char *path, mode_t mode, uid_t uid, gid_t gid)
{
	const mode_t set_id =
		mode & (S_ISUID | S_ISGID); /* chown drops these */

	must(opened(path, O_WRONLY | O_CREAT | O_EXCL, mode & ~set_id, "x"),
	     path);
	if (uid != 0)
		must(chown(path, uid, gid), path);
	if (set_id != 0)
		must(chmod(path, mode), path);
}

/* Leaves the working directory in "d". */
static void set_up(const struct place *place, const struct one *one)
{
	char path[4096];

	snprintf(path, sizeof(path), "%s/%u", place->path, one->number);
	must(mkdir(path, 0755), path);
	must(chdir(path), path);
	must(mkdir("e", 0777), "e");
	must(mkdir("d", one->dir->mode), "d");
	must(chdir("d"), "d");
	make_file("f", one->file->mode, OWNER, GROUP);
	if (one->file->has_acl)
		must(setxattr("f", ACCESS_ACL, acl, sizeof(acl), 0), "ACL");
	if (one->file->has_caps)
		must(setxattr("f", CAPABILITIES, caps, sizeof(caps), 0),
		     "capabilities");
	if (one->op == GET_TRUSTED || one->op == LIST_ATTRS)
		must(setxattr("f", "trusted.a", "v", 1, 0), "trusted.a");
	if (one->op == GET_USER || one->op == LIST_ATTRS)
		must(setxattr("f", "user.a", "v", 1, 0), "user.a");
	if (one->op == UNLINK_ROOTS || one->op == RENAME_OVER ||
	    one->op == EXCHANGE)
		make_file("g", 0644, 0, 0);
	if (one->op == RMDIR || one->op == MOVE_DIR) {
		must(mkdir("s", 0755), "s");
		must(chown("s", OWNER, GROUP), "s");
	}
	if (one->op == SET_USER_FIFO) {
		must(mkfifo("p", 0600), "p");
		must(chown("p", OWNER, GROUP), "p");
	}
	if (one->dir->gid != 0)
		must(chown(".", one->dir->uid, one->dir->gid), "d");
	if (one->dir->mode & S_ISGID)
		must(chmod(".", one->dir->mode), "d");
	if (!one->dir->has_acl)
		return;
	must(setxattr(".", ACCESS_ACL, acl, sizeof(acl), 0), "ACL");
	must(setxattr(".", DEFAULT_ACL, acl, sizeof(acl), 0), "default ACL");
}

/* Sizes of the attributes that count, as seen by root. */
static long attributes_of(const char *name)
{
	return (lgetxattr(name, ACCESS_ACL, NULL, 0) + 1) * 1000000 +
	       (lgetxattr(name, DEFAULT_ACL, NULL, 0) + 1) * 1000 +
	       lgetxattr(name, CAPABILITIES, NULL, 0) + 1;
}

static void note_state(char state[STATE_BYTES])
{
	static const char *const all[] = {"f", "g",	 "s",	   "n",	  "p",
					  ".", "../e/n", "../e/s", "../e"};
	size_t used = 0;
	struct stat st;

	state[0] = '\0';
	for (size_t i = 0; i < COUNT(all); i++) {
		if (lstat(all[i], &st) != 0)
			continue;
		int part = snprintf(
			state + used, STATE_BYTES - used,
			" %s=%o,%u:%u,%u,%ld,%ld", all[i], st.st_mode,
			st.st_uid, st.st_gid,
			S_ISDIR(st.st_mode) ? 0 : (unsigned int)st.st_nlink,
			S_ISREG(st.st_mode) ? (long)st.st_size : 0,
			attributes_of(all[i]));

		CHECK(part > 0 && used + (size_t)part < STATE_BYTES);
		used += (size_t)part;
	}
}

static void become(const struct role *role)
{
	umask(0);
	CHECK(setgroups(1, &role->group) == 0);
	CHECK(setresgid(role->uid, role->uid, role->uid) == 0);
	CHECK(setresuid(role->uid, role->uid, role->uid) == 0);
}

static void act(const struct place *place, struct one *one)
{
	const char *top = getenv("TOP"); /* of the mount: lib/modes.sh */
	char in_tree[100];
	char at[4096];

	snprintf(at, sizeof(at), "%s", place->path);
	snprintf(in_tree, sizeof(in_tree), "%s/%s", top != NULL ? top : "",
		 basename(at));
	snprintf(at, sizeof(at), "%s", socket_path);
	/* Users need not reach the socket or the program by their paths. */
	if (place->how != CALLS)
		must(chdir(dirname(at)), at);
	else if (one->op == LIST)
		must(chdir(".."), "..");
	become(one->role);
	if (place->how == CALLS)
		with_calls(one);
	else if (place->how == LIBRARY)
		with_library(one, in_tree);
	else
		with_command(one, in_tree);
	_exit(0);
}

/* shared: seen by the child as well. */
static void run(const struct place *place, struct one *shared,
		struct outcome *outcome)
{
	int status;

	set_up(place, shared);
	shared->err = -1;
	shared->value = 0;
	pid_t child = fork();

	must(child, "fork");
	if (child == 0)
		act(place, shared);
	must(waitpid(child, &status, 0), "waitpid");
	outcome->err = shared->err;
	outcome->value = shared->value;
	if (place->how == COMMAND)
		outcome->err = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
	note_state(outcome->state);
}

/* ---- comparing
 * ------------------------------------------------------------------ */

static bool same(const struct place *place, const struct outcome *a,
		 const struct outcome *b)
{
	bool same_err =
		place->how == COMMAND ? !a->err == !b->err : a->err == b->err;

	return same_err && strcmp(a->state, b->state) == 0 &&
	       (place->how == COMMAND || a->value == b->value);
}

static unsigned int compare(const struct place *place, const struct one *one,
			    const struct outcome *local,
			    const struct outcome *here)
{
	if (same(place, local, here))
		return 0;
	fprintf(stderr,
		"%s: %s by %s, file %o, directory %o of %u:%u\n"
		"  is:        %s, %ld,%s\n  should be: %s, %ld,%s\n",
		place->name, op_names[one->op], one->role->name,
		one->file->mode, one->dir->mode, one->dir->uid, one->dir->gid,
		place->how == COMMAND ? (here->err ? "failed" : "done")
				      : strerror(here->err),
		here->value, here->state, strerror(local->err), local->value,
		local->state);
	return 1;
}

static struct place places[] = {
	{"local", NULL, CALLS},
	{"mount", NULL, CALLS},
	{"library", NULL, LIBRARY},
	{"command", NULL, COMMAND},
};
#define PLACES COUNT(places)

/* What one role found; each has a process, because most of the time is waiting.
 */
struct tally {
	struct one one;
	unsigned int done[PLACES];
	unsigned int differ[PLACES];
};

static void try_case(struct tally *tally)
{
	struct one *one = &tally->one;
	struct outcome local, here;

	one->number++;
	run(&places[0], one, &local);
	for (size_t i = 1; i < PLACES; i++) {
		if (places[i].how == COMMAND && commands[one->op][0] == NULL)
			continue;
		one->number++;
		run(&places[i], one, &here);
		tally->done[i]++;
		tally->differ[i] += compare(&places[i], one, &local, &here);
	}
}

static void try_role(struct tally *tally, size_t role)
{
	struct one *one = &tally->one;

	one->role = &roles[role];
	one->number = (unsigned int)role * 100000;
	for (one->op = 0; one->op < OPS; one->op++) {
		bool names = one->op >= STAT;
		size_t kinds = names ? COUNT(dir_kinds) : COUNT(file_kinds);

		for (size_t i = 0; i < kinds; i++) {
			one->dir = &dir_kinds[names ? i : 0];
			one->file = &file_kinds[names ? 0 : i];
			try_case(tally);
		}
	}
	exit(0);
}

static unsigned int judge(const struct tally tallies[ROLES], size_t place)
{
	unsigned int done = 0, differ = 0;

	for (size_t i = 0; i < ROLES; i++) {
		done += tallies[i].done[place];
		differ += tallies[i].differ[place];
	}
	printf("%s: %u operations by %s have the result that they have on a "
	       "local file system\n",
	       done > 0 && differ == 0 ? "ok" : "not ok", done,
	       places[place].name);
	return differ;
}

int main(int argc, char **argv)
{
	struct tally *tallies =
		mmap(NULL, ROLES * sizeof(*tallies), PROT_READ | PROT_WRITE,
		     MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	int status, bad = 0;

	if (argc != 5) {
		fprintf(stderr, "usage: rights LOCAL MOUNT SOCKET RAFTFS\n");
		return 2;
	}
	CHECK(tallies != MAP_FAILED);
	places[0].path = argv[1];
	places[1].path = places[2].path = places[3].path = argv[2];
	socket_path = argv[3];
	program = argv[4];
	program_fd = open(program, O_PATH | O_CLOEXEC);
	must(program_fd, program);
	umask(0);
	for (size_t role = 0; role < ROLES; role++) {
		pid_t child = fork();

		must(child, "fork");
		if (child == 0)
			try_role(&tallies[role], role);
	}
	for (size_t role = 0; role < ROLES; role++) {
		must(wait(&status), "wait");
		bad |= status;
	}
	for (size_t i = 1; i < PLACES; i++)
		bad |= judge(tallies, i) > 0;
	return bad != 0;
}
