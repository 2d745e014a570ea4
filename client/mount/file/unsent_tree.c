/* Finds the old places of inodes first, and then replays the changes. */
#include "client/mount/file/unsent_tree.h"

#include <endian.h>
#include <inttypes.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "client/lib/convert.h"
#include "client/lib/core/lockcall.h"
#include "client/mount/base/saved_changes.h"
#include "client/mount/core/outbox.h"
#include "client/mount/file/unsent_names.h"
#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/os/keyhash.h"
#include "common/units.h"
#include "storaged/core/op_table.h"

#define ACCESS_ACL "system.posix_acl_access"

static void *allocate(size_t bytes)
{
	void *memory = calloc(1, bytes);

	CHECK(memory != NULL);
	return memory;
}

/* --- the cluster --- */

static bool may_ask(const struct unsent_tree *tree)
{
	return !tree->has_timed_out && clock_raw_ns() < tree->ask_until_raw_ns;
}

/* A node may squash root, so the file's owner asks. */
static struct raftfs fs_of(const struct unsent_tree *tree,
			   const struct unsent_inode *inode)
{
	struct raftfs fs = session_within(
		tree->fs, MAX(tree->ask_until_raw_ns - clock_raw_ns(), 1));

	if (inode->is_found && session_is_remote(&fs))
		fs.asker = (struct asker){.is_other = true,
					  .uid = inode->in_cluster.uid,
					  .gid = inode->in_cluster.gid};
	return fs;
}

static bool ask(struct unsent_tree *tree, const struct unsent_inode *inode,
		struct call *call)
{
	struct raftfs fs = fs_of(tree, inode);

	if (!may_ask(tree)) {
		tree->has_timed_out = true;
		return false;
	}
	call->first = call->is_for_status = true;
	call->request.ino = inode->ino;
	const enum rfs_err err = session_run(&fs, call);

	if (lockcall_is_outage(err) || err == RFS_ERR_BUSY)
		tree->has_timed_out = true;
	return err == RFS_ERR_OK && call->reply->attr != NULL;
}

static void find_in_cluster(struct unsent_tree *tree,
			    struct unsent_inode *inode)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_GETATTR);
	inode->is_found = ask(tree, inode, &call);
	if (inode->is_found) {
		convert_stat(call.reply->attr, &inode->in_cluster);
		inode->attr = inode->in_cluster;
	}
	call_fini(&call);
}

/* A delegated change has the time that the mount gave it. A cached write gets a
 * later time, but the mount knows its index. */
static bool is_untouched(const struct unsent_inode *inode)
{
	return inode->is_found &&
	       (inode->in_cluster.ctime_ns <= inode->changed_ns ||
		inode->in_cluster.version <= inode->known_index);
}

bool unsent_tree_read(struct unsent_tree *tree,
		      const struct unsent_inode *inode, uint64_t offset,
		      void *data, size_t bytes)
{
	struct wire_sink sink = {.data = data, .bytes = bytes};
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_READ);
	call.sink = &sink;
	call.request.offset = offset;
	call.request.length = bytes;
	const bool is_read =
		is_untouched(inode) && ask(tree, inode, &call) &&
		call.reply->attr->version == inode->in_cluster.version &&
		sink.got == bytes;

	call_fini(&call);
	return is_read;
}

/* --- inodes and names --- */

static struct unsent_inode *inode_of(struct unsent_tree *tree, uint64_t ino)
{
	struct unsent_inode *inode = table_find(&tree->inodes, ino);

	if (inode != NULL)
		return inode;
	inode = allocate(sizeof(*inode));
	inode->ino = ino;
	inode->kept_bytes = UINT64_MAX;
	CHECK(table_add(&tree->inodes, inode, &inode->in_table, &inode->ino));
	return inode;
}

static struct unsent_name *new_name(struct unsent_inode *dir, struct bytes text)
{
	struct unsent_name *name = allocate(sizeof(*name) + text.bytes + 1);

	name->dir = dir;
	name->dir_ino = dir->ino;
	memcpy(name->text, text.data, text.bytes);
	return name;
}

static size_t key_bytes(const struct unsent_name *name)
{
	return sizeof(name->dir_ino) + strlen(name->text);
}

/* Returns the inode that had the name; NULL: none is known. */
static struct unsent_inode *
take_name(struct unsent_tree *tree, struct unsent_inode *dir, struct bytes text)
{
	struct unsent_name *key = new_name(dir, text);
	struct unsent_name *name =
		table_find_key(&tree->names, &key->dir_ino, key_bytes(key),
			       keyhash(&key->dir_ino, key_bytes(key)));

	free(key);
	if (name == NULL)
		return NULL;
	struct unsent_inode *inode = name->inode;

	table_remove(&tree->names, name);
	DL_DELETE(inode->names, name);
	free(name);
	return inode;
}

static bool is_within(const struct unsent_inode *dir,
		      const struct unsent_inode *top)
{
	while (dir != top && dir->names != NULL)
		dir = dir->names->dir;
	return dir == top;
}

static void add_number_name(struct unsent_tree *tree,
			    struct unsent_inode *inode,
			    struct unsent_inode *dir);

/* The inode table can be out of date. So two inodes may claim one name, and a
 * directory may seem to lie below itself. */
static void add_name(struct unsent_tree *tree, struct unsent_inode *inode,
		     struct unsent_inode *dir, struct bytes text)
{
	if (inode == tree->root)
		return;
	if (is_within(dir, inode)) {
		add_number_name(tree, inode, tree->root);
		return;
	}
	struct unsent_inode *other = take_name(tree, dir, text);
	struct unsent_name *name = new_name(dir, text);

	name->inode = inode;
	DL_APPEND(inode->names, name);
	CHECK(table_add_key(&tree->names, name, &name->in_table, &name->dir_ino,
			    key_bytes(name),
			    keyhash(&name->dir_ino, key_bytes(name))));
	if (other != NULL && other->names == NULL)
		add_number_name(tree, other, dir);
}

static struct bytes bytes_of(const char *text)
{
	return (struct bytes){(const uint8_t *)text, strlen(text)};
}

static void add_number_name(struct unsent_tree *tree,
			    struct unsent_inode *inode,
			    struct unsent_inode *dir)
{
	char text[32];

	snprintf(text, sizeof(text), "inode-%" PRIu64, inode->ino);
	add_name(tree, inode, dir, bytes_of(text));
}

char *unsent_tree_path(const struct unsent_name *name)
{
	size_t bytes = 1;

	for (const struct unsent_name *n = name; n != NULL; n = n->dir->names)
		bytes += 1 + strlen(n->text);
	char *path = allocate(bytes + 1);

	path[0] = '.';
	for (const struct unsent_name *n = name; n != NULL; n = n->dir->names) {
		bytes -= strlen(n->text);
		memcpy(path + bytes, n->text, strlen(n->text));
		path[--bytes] = '/';
	}
	return path;
}

/* --- old inodes --- */

static struct unsent_inode *dir_of(struct unsent_tree *tree, uint64_t ino);

static bool begin_placing(struct unsent_tree *tree, struct unsent_inode *inode)
{
	if (inode->is_new || inode->is_placed)
		return false;
	inode->is_placed = true;
	find_in_cluster(tree, inode);
	return true;
}

static struct unsent_inode *place(struct unsent_tree *tree, uint64_t ino)
{
	struct unsent_inode *inode = inode_of(tree, ino);
	char text[NAME_MAX + 1];

	if (!begin_placing(tree, inode) || inode == tree->root)
		return inode;
	const uint64_t parent =
		unsent_names_find(tree->files->inodes, ino, text);
	const bool has_parent = parent != 0 && parent != INODES_FORMER_PARENT;
	struct unsent_inode *dir =
		has_parent ? dir_of(tree, parent) : tree->root;
	struct raftfs fs = fs_of(tree, dir);

	if (has_parent && text[0] == '\0' && inode->is_found && may_ask(tree))
		unsent_names_search(&fs, parent, ino, text);
	if (has_parent && command_check_name(bytes_of(text)) == RFS_ERR_OK)
		add_name(tree, inode, dir, bytes_of(text));
	else
		add_number_name(tree, inode, dir);
	return inode;
}

static struct unsent_inode *dir_of(struct unsent_tree *tree, uint64_t ino)
{
	struct unsent_inode *dir = place(tree, ino);

	dir->attr.mode = S_IFDIR | (dir->attr.mode & 07777);
	return dir;
}

/* --- the list of commands --- */

void unsent_tree_quote(FILE *out, const char *text)
{
	fputs(" '", out);
	for (; *text != '\0'; text++)
		if (*text == '\'')
			fputs("'\\''", out);
		else
			fputc(*text, out);
	fputc('\'', out);
}

static void list_path(struct unsent_tree *tree, const struct unsent_name *name)
{
	char *path = unsent_tree_path(name);

	unsent_tree_quote(tree->commands_file, path);
	free(path);
}

static void list_name(struct unsent_tree *tree, struct unsent_inode *dir,
		      struct bytes text)
{
	struct unsent_name *name = new_name(dir, text);

	list_path(tree, name);
	free(name);
}

/* The cluster lacks a new directory until the files are copied back. */
static void begin_command(struct unsent_tree *tree,
			  const struct unsent_inode *to_dir, const char *verb)
{
	if (to_dir->is_new) {
		fputs("mkdir -p", tree->commands_file);
		list_path(tree, to_dir->names);
		fputs(" && ", tree->commands_file);
	}
	fputs(verb, tree->commands_file);
}

/* --- replaying --- */

static void add_step(struct unsent_inode *inode, struct unsent_step what)
{
	struct unsent_step *step = allocate(sizeof(*step));

	*step = what;
	DL_APPEND(inode->steps, step);
}

static void note_content(struct unsent_inode *inode, int64_t ts_ns)
{
	inode->has_data = true;
	inode->attr.mode = S_IFREG | (inode->attr.mode & 07777);
	inode->attr.mtime_ns = ts_ns;
	inode->set_mask |= COMMAND_SET_MTIME;
}

static void make(struct unsent_tree *tree, const struct command *command,
		 const struct outcopy_head *head)
{
	struct unsent_inode *dir = dir_of(tree, command->ino);
	struct unsent_inode *inode = inode_of(tree, head->new_ino);
	const bool inherits = (dir->attr.mode & S_ISGID) != 0;
	const uint32_t type = command->op == COMMAND_CREATE    ? S_IFREG
			      : command->op == COMMAND_SYMLINK ? S_IFLNK
			      : command->op == COMMAND_MKDIR
				      ? S_IFDIR | (inherits ? S_ISGID : 0)
				      : 0;

	inode->attr = (struct raftfs_attr){
		.mode = type | command->mode,
		.uid = command->uid,
		.gid = inherits ? dir->attr.gid : command->gid,
		.rdev = command->rdev,
		.atime_ns = head->ts_ns,
		.mtime_ns = head->ts_ns,
	};
	inode->kept_bytes = 0;
	inode->target = command->data;
	add_name(tree, inode, dir, command->name);
}

/* An old file may have another name, which is not known here. */
static void unname(struct unsent_tree *tree, struct unsent_inode *inode,
		   struct unsent_inode *dir)
{
	if (inode == NULL || inode->names != NULL)
		return;
	if (inode->is_found && S_ISREG(inode->in_cluster.mode) &&
	    inode->in_cluster.nlink > 1)
		add_number_name(tree, inode, dir);
}

static void remove_name(struct unsent_tree *tree, const struct command *command)
{
	struct unsent_inode *dir = dir_of(tree, command->ino);
	struct unsent_inode *inode = take_name(tree, dir, command->name);

	if (inode == NULL || !inode->is_new) {
		fputs(command->op == COMMAND_RMDIR ? "rmdir" : "rm",
		      tree->commands_file);
		list_name(tree, dir, command->name);
		fputc('\n', tree->commands_file);
	}
	unname(tree, inode, dir);
}

static void move(struct unsent_tree *tree, const struct command *command)
{
	struct unsent_inode *from = dir_of(tree, command->ino);
	struct unsent_inode *to = dir_of(tree, command->target);
	struct unsent_inode *moved = take_name(tree, from, command->name);
	struct unsent_inode *other = take_name(tree, to, command->target_name);
	const bool swaps = (command->flags & COMMAND_EXCHANGE) != 0;

	/* A new directory may have old files. */
	if (swaps || moved == NULL || !moved->is_new ||
	    S_ISDIR(moved->attr.mode)) {
		begin_command(tree, to, swaps ? "mv -T --exchange" : "mv -T");
		list_name(tree, from, command->name);
		list_name(tree, to, command->target_name);
		fputc('\n', tree->commands_file);
	}
	if (moved != NULL)
		add_name(tree, moved, to, command->target_name);
	if (other != NULL && swaps)
		add_name(tree, other, from, command->name);
	else
		unname(tree, other, to);
}

static void link_name(struct unsent_tree *tree, const struct command *command)
{
	struct unsent_inode *dir = dir_of(tree, command->ino);
	struct unsent_inode *inode = place(tree, command->target);

	if (!inode->is_new) {
		begin_command(tree, dir, "ln");
		fprintf(tree->commands_file,
			" \"$(find . -xdev -inum %" PRIu64 " -print -quit)\"",
			inode->ino);
		list_name(tree, dir, command->name);
		fputc('\n', tree->commands_file);
	}
	add_name(tree, inode, dir, command->name);
}

static void set_attributes(struct unsent_inode *inode,
			   const struct command *command, int64_t ts_ns)
{
	struct raftfs_attr *attr = &inode->attr;
	uint32_t mask = command->set_mask;

	if (mask & COMMAND_SET_SIZE) {
		add_step(inode,
			 (struct unsent_step){.kind = UNSENT_RESIZE,
					      .offset = command->size_bytes});
		inode->kept_bytes = MIN(inode->kept_bytes, command->size_bytes);
		note_content(inode, ts_ns);
	}
	if (mask & COMMAND_SET_MODE)
		attr->mode = (attr->mode & S_IFMT) | command->mode;
	if (mask & COMMAND_SET_UID)
		attr->uid = command->uid;
	if (mask & COMMAND_SET_GID)
		attr->gid = command->gid;
	if (mask & (COMMAND_SET_ATIME | COMMAND_SET_ATIME_NOW))
		attr->atime_ns =
			mask & COMMAND_SET_ATIME ? command->atime_ns : ts_ns;
	if (mask & (COMMAND_SET_MTIME | COMMAND_SET_MTIME_NOW)) {
		attr->mtime_ns =
			mask & COMMAND_SET_MTIME ? command->mtime_ns : ts_ns;
		mask |= COMMAND_SET_MTIME;
	}
	inode->set_mask |= mask;
}

/* The mask comes after the group's entry, and takes its place in the mode. */
static void follow_acl(struct raftfs_attr *attr, struct bytes acl)
{
	struct posix_acl_xattr_entry entry;

	for (size_t at = sizeof(struct posix_acl_xattr_header);
	     at + sizeof(entry) <= acl.bytes; at += sizeof(entry)) {
		memcpy(&entry, acl.data + at, sizeof(entry));
		const unsigned int tag = le16toh(entry.e_tag);
		const unsigned int shift = tag == ACL_USER_OBJ ? 6
					   : tag == ACL_OTHER  ? 0
							       : 3;

		if (tag != ACL_USER && tag != ACL_GROUP)
			attr->mode = (attr->mode & ~(7u << shift)) |
				     (le16toh(entry.e_perm) & 7u) << shift;
	}
}

static void change_xattr(struct unsent_inode *inode,
			 const struct command *command)
{
	const bool removes = command->op == COMMAND_REMOVEXATTR ||
			     (command->op == COMMAND_SET_ACL &&
			      (command->flags & COMMAND_ACL_REMOVE));

	add_step(inode,
		 (struct unsent_step){.kind = removes ? UNSENT_REMOVE_XATTR
						      : UNSENT_SET_XATTR,
				      .name = command->name,
				      .data = command->data});
	if (!removes && command->name.bytes == strlen(ACCESS_ACL) &&
	    memcmp(command->name.data, ACCESS_ACL, strlen(ACCESS_ACL)) == 0)
		follow_acl(&inode->attr, command->data);
}

static void change_inode(struct unsent_tree *tree,
			 const struct command *command, int64_t ts_ns)
{
	struct unsent_inode *inode = place(tree, command->ino);

	if (command->op == COMMAND_WRITE) {
		add_step(inode, (struct unsent_step){.offset = command->offset,
						     .data = command->data});
		note_content(inode, ts_ns);
	} else if (command->op == COMMAND_SETATTR) {
		set_attributes(inode, command, ts_ns);
	} else {
		change_xattr(inode, command);
	}
}

static void replay_command(struct unsent_tree *tree,
			   const struct command *command,
			   const struct outcopy_head *head)
{
	if (op_has(command->op, OP_MAKES_NAMED))
		make(tree, command, head);
	else if (command->op == COMMAND_RENAME)
		move(tree, command);
	else if (command->op == COMMAND_LINK)
		link_name(tree, command);
	else if (op_has(command->op, OP_REMOVES_NAME))
		remove_name(tree, command);
	else
		change_inode(tree, command, head->ts_ns);
}

/* Appends must not overlap, even if the kernel's size was out of date. */
static void replay_write(struct unsent_tree *tree,
			 const struct mountstate_change *change)
{
	struct saved_write head = write_batch_head(change);
	struct unsent_inode *inode = place(tree, change->list);
	const struct unsent_step *last = DL_LAST(inode->steps);
	struct unsent_step step = {.offset = head.offset,
				   .data = saved_changes_data(change)};

	if (head.kind == SAVED_WRITE_ATTRIBUTES)
		return;
	/* Pages that came after the stop have only an offset. */
	const bool is_late = head.stamp_ns == 0;

	if (head.stamp_ns < NS_PER_SEC)
		head.stamp_ns = clock_wall_ns();
	if (head.kind == SAVED_WRITE_APPEND)
		step.kind = UNSENT_APPEND;
	if (step.kind == UNSENT_APPEND && last != NULL &&
	    last->kind == UNSENT_APPEND)
		step.offset = last->offset + last->data.bytes;
	add_step(inode, step);
	note_content(inode, head.stamp_ns);
	if (is_late)
		return;
	inode->changed_ns = MAX(inode->changed_ns, head.stamp_ns);
	inode->known_index = MAX(inode->known_index, head.known_index);
	if (!inode->is_found && !inode->is_new) {
		inode->attr.uid = head.uid;
		inode->attr.gid = head.gid;
	}
}

/* --- the passes --- */

enum pass {
	PASS_NEW,    /* which inodes are new? */
	PASS_MOVED,  /* the inode table has only the last name of an inode */
	PASS_OLD,    /* all other old inodes */
	PASS_REPLAY, /* they are all in their old places now */
};

static void visit_command(struct unsent_tree *tree, enum pass pass,
			  const struct mountstate_change *change)
{
	const struct bytes image = saved_changes_data(change);
	struct outcopy_head head;
	struct command command;

	memcpy(&head, change->head, sizeof(head));
	if (command_decode(image.data, image.bytes, &command) != RFS_ERR_OK) {
		mountstate->head.unsent.lacks_changes = true;
		return;
	}
	struct unsent_inode *subject =
		inode_of(tree, change->ino != 0 ? change->ino : command.ino);

	subject->changed_ns = MAX(subject->changed_ns, head.ts_ns);
	if (pass == PASS_NEW && head.new_ino != 0)
		inode_of(tree, head.new_ino)->is_new = true;
	if (pass == PASS_MOVED && op_has(command.op, OP_REMOVES_NAME) &&
	    subject->ino != command.ino && begin_placing(tree, subject))
		add_name(tree, subject, inode_of(tree, command.ino),
			 command.name);
	if (pass == PASS_OLD)
		(void)place(tree, command.ino);
	if (pass == PASS_OLD && command.target != 0)
		(void)place(tree, command.target);
	if (pass == PASS_REPLAY)
		replay_command(tree, &command, &head);
}

static void visit(struct unsent_tree *tree, enum pass pass,
		  const struct mountstate_change *change)
{
	if (change->list == SAVED_CHANGES_OUTBOX)
		visit_command(tree, pass, change);
	else if (pass == PASS_OLD)
		(void)place(tree, change->list);
	else if (pass == PASS_REPLAY)
		replay_write(tree, change);
}

static void note_old_paths(struct unsent_tree *tree)
{
	struct unsent_inode *inode;

	table_for_each (&tree->inodes, inode)
		if (!inode->is_new)
			inode->old_path = unsent_tree_path(inode->names);
}

/* Each name needs a path from the root. Programs have no claim to the data of
 * an open file whose removal the cluster has. */
static void settle_names(struct unsent_tree *tree)
{
	struct unsent_inode *inode;
	struct unsent_name *name;

	table_for_each (&tree->inodes, inode)
		while (!inode->is_new && !S_ISDIR(inode->attr.mode) &&
		       files_is_nameless(tree->files, inode->ino) &&
		       inode->names != NULL)
			(void)take_name(tree, inode->names->dir,
					bytes_of(inode->names->text));
	table_for_each (&tree->inodes, inode) {
		DL_FOREACH (inode->names, name)
			if (name->dir->names == NULL)
				add_number_name(tree, name->dir, tree->root);
	}
}

static void mark_directories(struct unsent_tree *tree)
{
	const struct unsent_name *name;

	table_for_each (&tree->names, name)
		if (name->inode->is_new || name->inode->has_data)
			for (const struct unsent_name *n = name; n != NULL;
			     n = n->dir->names)
				n->dir->has_saved = true;
}

void unsent_tree_build(struct unsent_tree *tree, struct raftfs *fs,
		       struct files *files, int64_t ask_ns)
{
	struct mountstate_change **changes;
	const size_t count = saved_changes_list_all(&changes);

	*tree = (struct unsent_tree){
		.fs = fs,
		.files = files,
		.ask_until_raw_ns = clock_raw_ns() + ask_ns,
	};
	tree->commands_file =
		open_memstream(&tree->commands, &tree->commands_bytes);
	CHECK(tree->commands_file != NULL);
	tree->root = inode_of(tree, files->inodes->root.ino);
	for (enum pass pass = PASS_NEW; pass <= PASS_REPLAY; pass++) {
		if (pass == PASS_REPLAY)
			note_old_paths(tree);
		for (size_t i = 0; i < count; i++)
			visit(tree, pass, changes[i]);
	}
	settle_names(tree);
	mark_directories(tree);
	CHECK(fclose(tree->commands_file) == 0);
	free(changes);
}

void unsent_tree_fini(struct unsent_tree *tree)
{
	struct unsent_inode *inode;

	table_fini(&tree->names);
	while ((inode = table_shift(&tree->inodes)) != NULL) {
		while (inode->names != NULL)
			free(DL_SHIFT(inode->names));
		while (inode->steps != NULL)
			free(DL_SHIFT(inode->steps));
		free(inode->old_path);
		free(inode);
	}
	table_fini(&tree->inodes);
	free(tree->commands);
}
