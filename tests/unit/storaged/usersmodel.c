/* The model follows the kernel function by function (fs/namei.c, fs/attr.c,
 * fs/xattr.c, fs/open.c, fs/posix_acl.c), whose names it uses;
 * storaged/core/auth/permissions.c is built otherwise. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "tests/unit/storaged/usersmodel.h"

#include <stdlib.h>
#include <string.h>

#include "tests/unit/storaged/testfs.h"

#define NODES_MAX 64
#define NAMES	  4
#define ATTRS	  3
#define NONE	  (-1)

#define S_SUID 0004000u
#define S_SGID 0002000u
#define S_VTX  0001000u
#define S_XGRP 0000010u
#define R      4u
#define W      2u
#define X      1u

/* What is asked of the state machine is refused for lack of rights. */
#define REFUSED(err)                                                           \
	((err) == RFS_ERR_ACCESS || (err) == RFS_ERR_PERM ||                   \
	 (err) == RFS_ERR_DENIED)

struct user {
	uint32_t uid;
	uint32_t groups[3]; /* the first one is the primary one */
};

static const struct user users[] = {
	{0, {0, 0, 0}},
	{1000, {1000, 50, 1000}},
	{1001, {1001, 50, 60}},
	{1002, {1002, 1002, 1002}},
};
#define USERS (sizeof(users) / sizeof(users[0]))

/* ACLs here name one user and one group. Of an access ACL, the permissions of
 * owner, mask and others are those of the mode. */
#define NAMED_USER  1001u
#define NAMED_GROUP 60u
struct acl_model {
	bool on;
	uint32_t user, group, named; /* the named user, the owning group, the
				      * named one */
	uint32_t owner, mask, other;
};

struct node {
	uint64_t ino;
	uint32_t type; /* 0: gone */
	uint32_t perm;
	uint32_t uid;
	uint32_t gid;
	int links;  /* names */
	int parent; /* of a directory */
	int child[NAMES];
	bool has_attr[ATTRS];
	bool has_caps;
	struct acl_model access;
	struct acl_model inherited; /* the default ACL */
};

struct model {
	const uint8_t *data;
	const uint8_t *end;
	struct testfs *fs;
	struct node node[NODES_MAX];
	int count;
	const struct user *user; /* of this command */
	struct command command;
	uint8_t groups[8];
	uint8_t acl[60];
};

static const char *const names[NAMES] = {"a", "b", "c", "d"};
static const char *const attrs[ATTRS] = {"user.a", "trusted.a", "security.a"};

static int pick(struct model *m, int below)
{
	return m->data < m->end ? *m->data++ % below : 0;
}

/* ---- rules -------------------------------------------------------------- */

static bool in_group_p(const struct user *user, uint32_t gid)
{
	return user->groups[0] == gid || user->groups[1] == gid ||
	       user->groups[2] == gid;
}

static bool posix_acl_permission(const struct user *user, const struct node *n,
				 uint32_t want)
{
	const struct acl_model *acl = &n->access;
	uint32_t mask = n->perm >> 3 & 7;
	bool in_owning = in_group_p(user, n->gid);
	bool in_named = in_group_p(user, NAMED_GROUP);

	if (user->uid == NAMED_USER)
		return (acl->user & mask & want) == want;
	if (in_owning && (acl->group & want) == want)
		return (mask & want) == want;
	if (in_named && (acl->named & want) == want)
		return (mask & want) == want;
	return !in_owning && !in_named && (n->perm & want) == want;
}

static enum rfs_err inode_permission(const struct user *user,
				     const struct node *n, uint32_t want)
{
	if (user->uid != 0 && user->uid != n->uid && n->access.on &&
	    (n->perm & 0070))
		return posix_acl_permission(user, n, want) ? RFS_ERR_OK
							   : RFS_ERR_ACCESS;
	uint32_t shift = n->uid == user->uid	    ? 6
			 : in_group_p(user, n->gid) ? 3
						    : 0;

	if (user->uid == 0 || (n->perm >> shift & want) == want)
		return RFS_ERR_OK;
	return RFS_ERR_ACCESS;
}

static bool inode_owner_or_capable(const struct user *user,
				   const struct node *n)
{
	return user->uid == 0 || user->uid == n->uid;
}

static bool in_group_or_capable(const struct user *user, uint32_t gid)
{
	return user->uid == 0 || in_group_p(user, gid);
}

static enum rfs_err may_create(const struct user *user, const struct node *dir)
{
	return inode_permission(user, dir, W | X);
}

static enum rfs_err may_delete(const struct user *user, const struct node *dir,
			       const struct node *victim)
{
	enum rfs_err err = inode_permission(user, dir, W | X);

	if (err)
		return err;
	if (!(dir->perm & S_VTX) || inode_owner_or_capable(user, dir) ||
	    inode_owner_or_capable(user, victim))
		return RFS_ERR_OK;
	return RFS_ERR_PERM;
}

static bool safe_hardlink_source(const struct user *user, const struct node *n)
{
	return n->type == INODE_TYPE_REGULAR && !(n->perm & S_SUID) &&
	       (n->perm & (S_SGID | S_XGRP)) != (S_SGID | S_XGRP) &&
	       inode_permission(user, n, R | W) == RFS_ERR_OK;
}

static uint32_t mode_strip_sgid(const struct user *user, const struct node *dir,
				uint32_t perm)
{
	if ((perm & (S_SGID | S_XGRP)) != (S_SGID | S_XGRP) ||
	    !(dir->perm & S_SGID) || in_group_or_capable(user, dir->gid))
		return perm;
	return perm & ~S_SGID;
}

static void drop_suidgid(const struct user *user, struct node *n)
{
	if (n->type != INODE_TYPE_REGULAR)
		return;
	n->perm &= ~S_SUID;
	if ((n->perm & S_XGRP) || !in_group_or_capable(user, n->gid))
		n->perm &= ~S_SGID;
}

/* ---- commands ------------------------------------------------------------ */

static void begin(struct model *m, enum command_op op, int node)
{
	m->command = (struct command){.op = op, .ino = m->node[node].ino};
	m->user = &users[pick(m, USERS)];
	if (m->user->uid == 0)
		return;
	memset(m->groups, 0, sizeof(m->groups));
	m->groups[0] = (uint8_t)m->user->groups[1];
	m->groups[1] = (uint8_t)(m->user->groups[1] >> 8);
	m->groups[4] = (uint8_t)m->user->groups[2];
	m->groups[5] = (uint8_t)(m->user->groups[2] >> 8);
	m->command.user = (struct command_user){
		.uid = m->user->uid,
		.gid = m->user->groups[0],
		.groups = {m->groups, sizeof(m->groups)},
	};
}

static void expect(struct model *m, enum rfs_err err)
{
	struct command ahead = m->command;
	struct kv kv = testfs_begin_read(m->fs);

	ahead.session = m->fs->session;
	ahead.seq = m->fs->seq + 1;
	assert_int_equal(machine_foresee(&kv, &ahead),
			 REFUSED(err) ? err : RFS_ERR_OK);
	testfs_end_read(m->fs);
	assert_int_equal(testfs_apply(m->fs, &m->command), err);
}

static enum rfs_err search(const struct model *m, const struct node *dir)
{
	if (dir->type == 0)
		return RFS_ERR_NOENT;
	if (dir->type != INODE_TYPE_DIR)
		return RFS_ERR_NOTDIR;
	return inode_permission(m->user, dir, X);
}

static bool is_empty(const struct node *dir)
{
	for (int i = 0; i < NAMES; i++)
		if (dir->child[i] != NONE)
			return false;
	return true;
}

static void lose_link(struct node *n)
{
	if (--n->links == 0 || n->type == INODE_TYPE_DIR)
		n->type = 0;
}

static void posix_acl_create(const struct model *m, const struct node *dir,
			     struct node *n)
{
	const struct acl_model *acl = &dir->inherited;

	if (!acl->on || n->type == INODE_TYPE_SYMLINK)
		return;
	n->access = *acl;
	if (n->type == INODE_TYPE_DIR)
		n->inherited = *acl;
	n->perm |= m->command.masked;
	n->perm &= ~0777u | acl->owner << 6 | acl->mask << 3 | acl->other;
}

/* The new inode, as the command made it in dir. */
static void add(struct model *m, int dir, int name, uint32_t type,
		uint32_t perm)
{
	const struct node *parent = &m->node[dir];
	struct node *n = &m->node[m->count];

	*n = (struct node){
		.ino = m->fs->result.attr.ino,
		.type = type,
		.perm = perm,
		.uid = m->command.uid,
		.gid = parent->perm & S_SGID ? parent->gid : m->command.gid,
		.links = 1,
		.parent = dir,
	};
	if (type == INODE_TYPE_DIR)
		n->perm |= parent->perm & S_SGID;
	else
		n->perm = mode_strip_sgid(m->user, parent,
					  perm | m->command.masked) &
			  ~m->command.masked;
	posix_acl_create(m, parent, n);
	for (int i = 0; i < NAMES; i++)
		n->child[i] = NONE;
	m->node[dir].child[name] = m->count++;
}

/* ---- names --------------------------------------------------------------- */

static uint32_t pick_perm(struct model *m)
{
	static const uint32_t perms[] = {0777, 0755, 0700, 0770, 0666,
					 0644, 0600, 0444, 0711, 0};
	static const uint32_t special[] = {
		0, 0, 0, S_VTX, S_SUID, S_SGID, S_SGID, S_SUID | S_SGID};

	return perms[pick(m, 10)] | special[pick(m, 8)];
}

static void take_owner(struct model *m)
{
	m->command.uid = m->user->uid;
	m->command.gid = m->user->groups[pick(m, 3)];
	if (pick(m, 16) == 15)
		m->command.uid = 1001;
	if (pick(m, 16) == 15)
		m->command.gid = 60;
}

static enum rfs_err may_make(const struct model *m, const struct node *dir)
{
	enum rfs_err err;

	if (m->user->uid != 0 && (m->command.uid != m->user->uid ||
				  !in_group_p(m->user, m->command.gid)))
		return RFS_ERR_DENIED;
	err = may_create(m->user, dir);
	if (!err && m->user->uid != 0 &&
	    (m->command.mode & INODE_TYPE_MASK) == INODE_TYPE_CHAR)
		err = RFS_ERR_PERM;
	return err;
}

static void do_make(struct model *m)
{
	static const enum command_op ops[] = {COMMAND_CREATE, COMMAND_MKDIR,
					      COMMAND_MKNOD, COMMAND_SYMLINK};
	static const uint32_t types[] = {INODE_TYPE_REGULAR, INODE_TYPE_DIR,
					 INODE_TYPE_FIFO, INODE_TYPE_SYMLINK};
	int kind = pick(m, 4), dir = pick(m, m->count), name = pick(m, NAMES);
	uint32_t perm = kind == 3 ? 0777 : pick_perm(m);
	uint32_t type = types[kind];
	int found = m->node[dir].child[name];

	begin(m, ops[kind], dir);
	take_owner(m);
	m->command.name = testfs_text(names[name]);
	if (kind == 1)
		perm &= 01777; /* as mkdir(2) */
	if (kind == 2 && pick(m, 4) == 3) {
		type = INODE_TYPE_CHAR;
		m->command.rdev = 0x501;
	}
	if (kind == 3)
		m->command.data = testfs_text("target");
	else
		m->command.mode = type | perm;
	if (kind < 3)
		m->command.masked =
			(pick(m, 2) ? 0022u : 0077u) & ~m->command.mode;
	enum rfs_err err = search(m, &m->node[dir]);

	if (!err && found != NONE) {
		err = kind > 0 ? RFS_ERR_EXIST : RFS_ERR_OK;
		if (kind == 0 && m->node[found].type == INODE_TYPE_DIR)
			err = RFS_ERR_ISDIR;
		expect(m, err);
		return;
	}
	if (!err)
		err = may_make(m, &m->node[dir]);
	expect(m, err);
	if (!err)
		add(m, dir, name, type, perm);
}

static void do_link(struct model *m)
{
	int dir = pick(m, m->count), name = pick(m, NAMES);
	int target = pick(m, m->count);
	struct node *n = &m->node[target];

	begin(m, COMMAND_LINK, dir);
	m->command.name = testfs_text(names[name]);
	m->command.target = n->ino;
	enum rfs_err err = search(m, &m->node[dir]);

	if (!err && n->type == 0)
		err = RFS_ERR_NOENT;
	/* A command of root looks at the type first. */
	if (!err && m->user->uid == 0 && n->type == INODE_TYPE_DIR)
		err = RFS_ERR_PERM;
	if (!err && m->node[dir].child[name] != NONE)
		err = RFS_ERR_EXIST;
	if (!err && !safe_hardlink_source(m->user, n) &&
	    !inode_owner_or_capable(m->user, n))
		err = RFS_ERR_PERM;
	if (!err)
		err = may_create(m->user, &m->node[dir]);
	if (!err && n->type == INODE_TYPE_DIR)
		err = RFS_ERR_PERM;
	expect(m, err);
	if (err)
		return;
	n->links++;
	m->node[dir].child[name] = target;
}

static void do_remove(struct model *m)
{
	bool rmdir = pick(m, 2);
	int dir = pick(m, m->count), name = pick(m, NAMES);
	int found = m->node[dir].child[name];

	begin(m, rmdir ? COMMAND_RMDIR : COMMAND_UNLINK, dir);
	m->command.name = testfs_text(names[name]);
	enum rfs_err err = search(m, &m->node[dir]);

	if (!err && found == NONE)
		err = RFS_ERR_NOENT;
	if (!err)
		err = may_delete(m->user, &m->node[dir], &m->node[found]);
	if (!err && rmdir != (m->node[found].type == INODE_TYPE_DIR))
		err = rmdir ? RFS_ERR_NOTDIR : RFS_ERR_ISDIR;
	if (!err && rmdir && !is_empty(&m->node[found]))
		err = RFS_ERR_NOTEMPTY;
	expect(m, err);
	if (err)
		return;
	m->node[dir].child[name] = NONE;
	lose_link(&m->node[found]);
}

static bool is_below(const struct model *m, int dir, int above)
{
	while (dir != above && dir != 0)
		dir = m->node[dir].parent;
	return dir == above;
}

/* The directories are two, and `moved` would get below itself. */
static bool is_loop(const struct model *m, int moved, int from, int to)
{
	return from != to && m->node[moved].type == INODE_TYPE_DIR &&
	       is_below(m, to, moved);
}

static enum rfs_err vfs_rename(const struct model *m, int from, int moved,
			       int to, int found)
{
	const struct node *source = &m->node[moved];
	bool exchange = m->command.flags & COMMAND_EXCHANGE;
	enum rfs_err err = may_delete(m->user, &m->node[from], source);

	if (err)
		return err;
	if (found == NONE)
		err = may_create(m->user, &m->node[to]);
	else
		err = may_delete(m->user, &m->node[to], &m->node[found]);
	bool is_dir = source->type == INODE_TYPE_DIR;
	bool was_dir = found != NONE && m->node[found].type == INODE_TYPE_DIR;

	if (!err && found != NONE && !exchange && is_dir != was_dir)
		err = is_dir ? RFS_ERR_NOTDIR : RFS_ERR_ISDIR;
	if (!err && from != to && is_dir)
		err = inode_permission(m->user, source, W);
	if (!err && from != to && exchange && was_dir)
		err = inode_permission(m->user, &m->node[found], W);
	if (!err && found != NONE && !exchange && was_dir &&
	    !is_empty(&m->node[found]))
		err = RFS_ERR_NOTEMPTY;
	return err;
}

static enum rfs_err do_renameat2(const struct model *m, int from, int moved,
				 int to, int found)
{
	uint32_t flags = m->command.flags;

	if (moved == NONE)
		return RFS_ERR_NOENT;
	if (found != NONE && (flags & COMMAND_NOREPLACE))
		return RFS_ERR_EXIST;
	if (found == NONE && (flags & COMMAND_EXCHANGE))
		return RFS_ERR_NOENT;
	if (is_loop(m, moved, from, to) ||
	    ((flags & COMMAND_EXCHANGE) && is_loop(m, found, to, from)))
		return RFS_ERR_INVALID;
	return moved == found ? RFS_ERR_OK
			      : vfs_rename(m, from, moved, to, found);
}

static enum rfs_err find_dirs(const struct model *m, int from, int to)
{
	const struct node *dirs[] = {&m->node[from], &m->node[to]};
	enum rfs_err err;

	for (int i = 0; i < 2; i++) {
		err = search(m, dirs[i]);
		if (err && err != RFS_ERR_ACCESS)
			return err;
	}
	err = search(m, dirs[0]);
	return err ? err : search(m, dirs[1]);
}

static void do_rename(struct model *m)
{
	int from = pick(m, m->count), name = pick(m, NAMES);
	int to = pick(m, 2) ? from : pick(m, m->count), other = pick(m, NAMES);
	int moved = m->node[from].child[name], found = m->node[to].child[other];

	begin(m, COMMAND_RENAME, from);
	m->command.name = testfs_text(names[name]);
	m->command.target = m->node[to].ino;
	m->command.target_name = testfs_text(names[other]);
	m->command.flags = (uint32_t)pick(m, 3);
	enum rfs_err err = find_dirs(m, from, to);

	if (!err)
		err = do_renameat2(m, from, moved, to, found);
	expect(m, err);
	if (err || moved == found)
		return;
	m->node[to].child[other] = moved;
	m->node[moved].parent = to;
	m->node[from].child[name] = NONE;
	if (m->command.flags & COMMAND_EXCHANGE) {
		m->node[from].child[name] = found;
		m->node[found].parent = from;
	} else if (found != NONE) {
		lose_link(&m->node[found]);
	}
}

static void do_put(struct model *m)
{
	int dir = pick(m, m->count), name = pick(m, NAMES);
	int found = m->node[dir].child[name];
	uint32_t perm = pick_perm(m);

	begin(m, COMMAND_PUT, dir);
	take_owner(m);
	m->command.name = testfs_text(names[name]);
	m->command.mode = perm;
	m->command.set_mask = pick(m, 2) ? COMMAND_SET_MODE : 0;
	enum rfs_err err = search(m, &m->node[dir]);
	struct node *n = found == NONE ? NULL : &m->node[found];

	if (!err && n && n->type != INODE_TYPE_REGULAR)
		err = n->type == INODE_TYPE_DIR ? RFS_ERR_ISDIR : RFS_ERR_EXIST;
	else if (!err && n)
		err = inode_permission(m->user, n, W);
	else if (!err)
		err = may_make(m, &m->node[dir]);
	if (!err && n && m->command.set_mask &&
	    !inode_owner_or_capable(m->user, n))
		err = RFS_ERR_PERM;
	expect(m, err);
	if (err)
		return;
	if (!n) {
		add(m, dir, name, INODE_TYPE_REGULAR, perm);
		return;
	}
	drop_suidgid(m->user, n); /* also for root */
	n->has_caps = false;
	if (m->command.set_mask)
		n->perm = in_group_or_capable(m->user, n->gid) ? perm
							       : perm & ~S_SGID;
}

/* ---- inodes -------------------------------------------------------------- */

static void do_chmod(struct model *m)
{
	struct node *n = &m->node[pick(m, m->count)];
	uint32_t perm = pick_perm(m);

	begin(m, COMMAND_SETATTR, (int)(n - m->node));
	m->command.set_mask = COMMAND_SET_MODE;
	m->command.mode = perm;
	enum rfs_err err = n->type == 0 ? RFS_ERR_NOENT : RFS_ERR_OK;

	if (!err && !inode_owner_or_capable(m->user, n))
		err = RFS_ERR_PERM;
	expect(m, err);
	if (!err)
		n->perm = in_group_or_capable(m->user, n->gid) ? perm
							       : perm & ~S_SGID;
}

static void do_chown(struct model *m)
{
	static const uint32_t masks[] = {COMMAND_SET_UID, COMMAND_SET_GID,
					 COMMAND_SET_UID | COMMAND_SET_GID};
	struct node *n = &m->node[pick(m, m->count)];
	uint32_t mask = masks[pick(m, 3)];
	uint32_t uid = pick(m, 2) ? n->uid : users[pick(m, USERS)].uid;
	uint32_t gid =
		pick(m, 3) ? users[pick(m, USERS)].groups[pick(m, 3)] : n->gid;

	begin(m, COMMAND_SETATTR, (int)(n - m->node));
	m->command.set_mask = mask;
	if (mask & COMMAND_SET_UID)
		m->command.uid = uid;
	if (mask & COMMAND_SET_GID)
		m->command.gid = gid;
	enum rfs_err err = n->type == 0 ? RFS_ERR_NOENT : RFS_ERR_OK;

	if (!err && m->user->uid != 0) {
		if (n->uid != m->user->uid ||
		    ((mask & COMMAND_SET_UID) && uid != n->uid) ||
		    ((mask & COMMAND_SET_GID) && gid != n->gid &&
		     !in_group_p(m->user, gid)))
			err = RFS_ERR_PERM;
	}
	expect(m, err);
	if (err)
		return;
	drop_suidgid(m->user, n); /* also for root */
	n->has_caps = false;
	if (mask & COMMAND_SET_UID)
		n->uid = uid;
	if (mask & COMMAND_SET_GID)
		n->gid = gid;
}

static void do_content(struct model *m)
{
	static const enum command_op ops[] = {COMMAND_WRITE, COMMAND_SETATTR,
					      COMMAND_FALLOCATE};
	struct node *n = &m->node[pick(m, m->count)];
	int kind = pick(m, 3);

	begin(m, ops[kind], (int)(n - m->node));
	if (kind == 0) {
		m->command.data = testfs_text("x");
		testfs_sha256("x", 1, m->command.sha256);
	} else if (kind == 1) {
		m->command.set_mask = COMMAND_SET_SIZE;
	} else {
		m->command.length = 100;
	}
	enum rfs_err err = n->type == 0 ? RFS_ERR_NOENT : RFS_ERR_OK;

	if (!err && n->type != INODE_TYPE_REGULAR)
		err = n->type == INODE_TYPE_DIR ? RFS_ERR_ISDIR
						: RFS_ERR_INVALID;
	if (!err)
		err = inode_permission(m->user, n, W);
	expect(m, err);
	if (!err)
		n->has_caps = false; /* also for root */
	if (!err && m->user->uid != 0)
		drop_suidgid(m->user, n);
}

static void do_utimes(struct model *m)
{
	static const uint32_t masks[] = {
		COMMAND_SET_ATIME,
		COMMAND_SET_MTIME | COMMAND_SET_ATIME_NOW,
		COMMAND_SET_MTIME_NOW,
		COMMAND_SET_ATIME_NOW | COMMAND_SET_MTIME_NOW,
	};
	struct node *n = &m->node[pick(m, m->count)];
	int kind = pick(m, 4);

	begin(m, COMMAND_SETATTR, (int)(n - m->node));
	m->command.set_mask = masks[kind];
	enum rfs_err err = n->type == 0 ? RFS_ERR_NOENT : RFS_ERR_OK;

	if (!err && !inode_owner_or_capable(m->user, n))
		err = kind < 3 ? RFS_ERR_PERM : inode_permission(m->user, n, W);
	expect(m, err);
}

static enum rfs_err xattr_permission(const struct user *user,
				     const struct node *n, int attr)
{
	if (user->uid == 0)
		return RFS_ERR_OK;
	if (attr != 0 ||
	    (n->type != INODE_TYPE_REGULAR && n->type != INODE_TYPE_DIR))
		return RFS_ERR_PERM;
	if (n->type == INODE_TYPE_DIR && (n->perm & S_VTX) &&
	    !inode_owner_or_capable(user, n))
		return RFS_ERR_PERM;
	return inode_permission(user, n, W);
}

static void do_xattr(struct model *m)
{
	struct node *n = &m->node[pick(m, m->count)];
	int attr = pick(m, ATTRS);
	bool set = pick(m, 2);

	begin(m, set ? COMMAND_SETXATTR : COMMAND_REMOVEXATTR,
	      (int)(n - m->node));
	m->command.name = testfs_text(attrs[attr]);
	enum rfs_err err = n->type == 0 ? RFS_ERR_NOENT : RFS_ERR_OK;

	if (!err)
		err = xattr_permission(m->user, n, attr);
	if (!err && !set && !n->has_attr[attr])
		err = RFS_ERR_NODATA;
	expect(m, err);
	if (!err)
		n->has_attr[attr] = set;
}

/* ---- ACLs and capabilities ------------------------------------------------
 */

static void put_entry(struct model *m, uint32_t tag, uint32_t perm, uint32_t id)
{
	uint8_t *at = m->acl + m->command.data.bytes;

	at[0] = (uint8_t)tag;
	at[2] = (uint8_t)perm;
	memcpy(at + 4, &id, sizeof(id)); /* tests run on little-endian hosts */
	m->command.data.bytes += 8;
}

/* As setfacl(1) sends it; small: it says no more than a mode. */
static void put_acl(struct model *m, const struct acl_model *acl, bool small)
{
	memset(m->acl, 0, sizeof(m->acl));
	m->acl[0] = 2;
	m->command.data = (struct bytes){m->acl, 4};
	put_entry(m, 0x01, acl->owner, UINT32_MAX);
	if (!small)
		put_entry(m, 0x02, acl->user, NAMED_USER);
	put_entry(m, 0x04, small ? acl->mask : acl->group, UINT32_MAX);
	if (!small) {
		put_entry(m, 0x08, acl->named, NAMED_GROUP);
		put_entry(m, 0x10, acl->mask, UINT32_MAX);
	}
	put_entry(m, 0x20, acl->other, UINT32_MAX);
}

static enum rfs_err set_posix_acl(const struct model *m, const struct node *n,
				  bool inherited, bool removes)
{
	if (n->type == 0)
		return RFS_ERR_NOENT;
	if (n->type == INODE_TYPE_SYMLINK)
		return RFS_ERR_NOTSUP;
	if (inherited && n->type != INODE_TYPE_DIR)
		return removes ? RFS_ERR_OK : RFS_ERR_ACCESS;
	return inode_owner_or_capable(m->user, n) ? RFS_ERR_OK : RFS_ERR_PERM;
}

static void do_acl(struct model *m)
{
	struct node *n = &m->node[pick(m, m->count)];
	bool inherited = pick(m, 2), removes = pick(m, 4) == 3;
	bool small = pick(m, 4) == 3;
	const struct acl_model acl = {
		.on = !removes,
		.user = (uint32_t)pick(m, 8),
		.group = (uint32_t)pick(m, 8),
		.named = (uint32_t)pick(m, 8),
		.owner = (uint32_t)pick(m, 8),
		.mask = (uint32_t)pick(m, 8),
		.other = (uint32_t)pick(m, 8),
	};

	begin(m, COMMAND_SET_ACL, (int)(n - m->node));
	m->command.name = testfs_text(inherited ? "system.posix_acl_default"
						: "system.posix_acl_access");
	if (removes)
		m->command.flags = COMMAND_ACL_REMOVE;
	else
		put_acl(m, &acl, small && !inherited);
	enum rfs_err err = set_posix_acl(m, n, inherited, removes);

	expect(m, err);
	if (err)
		return;
	if (inherited) {
		if (n->type == INODE_TYPE_DIR)
			n->inherited = acl;
		return;
	}
	n->access = acl;
	n->access.on = !removes && !small;
	if (removes)
		return;
	n->perm =
		(n->perm & ~0777u) | acl.owner << 6 | acl.mask << 3 | acl.other;
	if (!in_group_or_capable(m->user, n->gid))
		n->perm &= ~S_SGID;
}

static void do_caps(struct model *m)
{
	struct node *n = &m->node[pick(m, m->count)];
	bool removes = pick(m, 4) == 3;

	begin(m, COMMAND_SET_ACL, (int)(n - m->node));
	m->command.name = testfs_text("security.capability");
	if (removes)
		m->command.flags = COMMAND_ACL_REMOVE;
	else
		m->command.data = testfs_text("twenty bytes of caps");
	enum rfs_err err = n->type == 0 ? RFS_ERR_NOENT : RFS_ERR_OK;

	if (!err && m->user->uid != 0)
		err = RFS_ERR_PERM;
	if (!err && removes && !n->has_caps)
		err = RFS_ERR_NODATA;
	expect(m, err);
	if (!err)
		n->has_caps = !removes;
}

/* ---- running --------------------------------------------------------------
 */

static void compare(struct model *m)
{
	for (int i = 0; i < m->count; i++) {
		const struct node *n = &m->node[i];
		struct inode attr;
		enum rfs_err err = testfs_getattr(m->fs, n->ino, &attr);

		assert_int_equal(err,
				 n->type == 0 ? RFS_ERR_NOENT : RFS_ERR_OK);
		if (err)
			continue;
		assert_int_equal(attr.mode, n->type | n->perm);
		assert_int_equal(attr.uid, n->uid);
		assert_int_equal(attr.gid, n->gid);
		assert_int_equal(attr.traits,
				 n->access.on * INODE_HAS_ACL +
					 n->inherited.on *
						 INODE_HAS_DEFAULT_ACL +
					 n->has_caps * INODE_HAS_CAPS);
		if (n->type != INODE_TYPE_DIR)
			assert_int_equal(attr.nlink, n->links);
	}
}

void usersmodel_run(const uint8_t *data, size_t bytes)
{
	static void (*const all[])(struct model *m) = {
		do_make,    do_make,   do_make,	 do_link,  do_link,  do_remove,
		do_rename,  do_rename, do_put,	 do_chmod, do_chmod, do_chown,
		do_content, do_utimes, do_xattr, do_acl,   do_acl,   do_caps,
	};
	struct model *m = calloc(1, sizeof(*m));
	struct command open_root = {.op = COMMAND_SETATTR,
				    .ino = INODE_ROOT,
				    .set_mask = COMMAND_SET_MODE,
				    .mode = 0777};

	assert_non_null(m);
	m->data = data;
	m->end = data + bytes;
	m->fs = testfs_new();
	assert_int_equal(testfs_apply(m->fs, &open_root), RFS_ERR_OK);
	m->node[0] = (struct node){.ino = INODE_ROOT,
				   .type = INODE_TYPE_DIR,
				   .perm = 0777,
				   .links = 1,
				   .child = {NONE, NONE, NONE, NONE}};
	m->count = 1;
	while (m->data < m->end && m->count < NODES_MAX) {
		all[pick(m, sizeof(all) / sizeof(all[0]))](m);
		compare(m);
	}
	testfs_free(m->fs);
	free(m);
}
