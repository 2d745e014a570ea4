/* What only looks: attributes, directories, extended attributes, space. */
#include "client/lib/look.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/convert.h"
#include "client/lib/raftfs.h"
#include "client/lib/session.h"
#include "common/pastino.h"

/* Run a call that answers with attributes, and be done with it. */
static enum rfs_err run_for_attr(struct raftfs *fs, struct call *call,
				 struct raftfs_attr *attr)
{
	enum rfs_err err = session_run(fs, call);

	if (err == RFS_ERR_OK && call->reply->attr == NULL)
		err = RFS_ERR_CORRUPT;
	if (err == RFS_ERR_OK)
		convert_stat(call->reply->attr, attr);
	call_fini(call);
	return err;
}

static enum rfs_err look_up(struct raftfs *fs, uint64_t parent,
			    const char *name, uint32_t flags,
			    struct raftfs_attr *attr)
{
	ProtobufCBinaryData field;
	struct call call;
	enum rfs_err err = convert_name(name, &field);

	if (err != RFS_ERR_OK)
		return err;
	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_LOOKUP);
	call.request.ino = parent;
	call.request.name = field;
	call.request.flags = flags;
	if (parent == PASTINO_AT)
		(void)convert_time(name, &call.request);
	return run_for_attr(fs, &call, attr);
}

enum rfs_err look_up_held_dir(struct raftfs *fs, uint64_t parent,
			      const char *name, struct raftfs_attr *attr)
{
	struct raftfs passing = *fs;

	passing.accepts_old = DISTRIBUTED_FS__OLD_STATE__OLD_DIRECTORY;
	return look_up(&passing, parent, name, 0, attr);
}

enum rfs_err raftfs_lookup(struct raftfs *fs, uint64_t parent, const char *name,
			   struct raftfs_attr *attr)
{
	return look_up(fs, parent, name, 0, attr);
}

enum rfs_err look_up_public(struct raftfs *fs, uint64_t parent,
			    const char *name, struct raftfs_attr *attr)
{
	return look_up(fs, parent, name,
		       DISTRIBUTED_FS__MOMENT_FLAG__MOMENT_PUBLIC, attr);
}

enum rfs_err look_at_public(struct raftfs *fs, uint64_t tag)
{
	char name[sizeof(PASTINO_BY_TAG) + 20];
	struct raftfs_attr root;
	struct call call;

	snprintf(name, sizeof(name), PASTINO_BY_TAG "%" PRIu64, tag);
	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_FIND_MOMENT);
	call.request.name =
		(ProtobufCBinaryData){strlen(name), (uint8_t *)name};
	call.request.flags = DISTRIBUTED_FS__MOMENT_FLAG__MOMENT_PUBLIC;
	return run_for_attr(fs, &call, &root);
}

enum rfs_err raftfs_getattr(struct raftfs *fs, uint64_t ino,
			    struct raftfs_attr *attr)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_GETATTR);
	call.request.ino = ino;
	return run_for_attr(fs, &call, attr);
}

enum rfs_err raftfs_readlink(struct raftfs *fs, uint64_t ino, char **target)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_READLINK);
	call.request.ino = ino;
	enum rfs_err err = session_run(fs, &call);

	if (err == RFS_ERR_OK && call.reply->data.len == 0)
		err = RFS_ERR_CORRUPT; /* no link points at nothing */
	if (err == RFS_ERR_OK) {
		*target = strndup((const char *)call.reply->data.data,
				  call.reply->data.len);
		if (*target == NULL)
			err = RFS_ERR_NOMEM;
	}
	call_fini(&call);
	return err;
}

static enum rfs_err fill_page(DistributedFs__FileReply *reply,
			      struct raftfs_page *page)
{
	page->entries = calloc(reply->n_entries + 1, sizeof(*page->entries));
	if (page->entries == NULL)
		return RFS_ERR_NOMEM;
	for (size_t i = 0; i < reply->n_entries; i++) {
		const DistributedFs__DirEntry *from = reply->entries[i];
		struct raftfs_entry *to = &page->entries[i];

		to->ino = from->ino;
		to->mode = from->mode;
		to->cookie = from->cookie;
		to->name = from->name;
		convert_stat(from->attr, &to->attr);
	}
	page->count = reply->n_entries;
	page->end = reply->end || reply->n_entries == 0;
	page->reply = reply;
	return RFS_ERR_OK;
}

static enum rfs_err ask_page(struct raftfs *fs, struct call *call, uint64_t ino,
			     uint64_t cookie, uint32_t flags)
{
	call_init(call, DISTRIBUTED_FS__FILE_OP__OP_READDIR);
	call->request.ino = ino;
	call->request.cookie = cookie;
	call->request.count = LOOK_PAGE_ENTRIES;
	call->request.flags = flags;
	if (pastino_is(ino))
		call->request.flags |=
			DISTRIBUTED_FS__READDIR_FLAG__READDIR_RESUMES;
	return session_run(fs, call);
}

/* Frees a call that has ended with `err`. Its reply passes to the page. */
static enum rfs_err end_page(struct call *call, enum rfs_err err,
			     struct raftfs_page *page)
{
	if (err == RFS_ERR_OK)
		err = fill_page(call->reply, page);
	if (err == RFS_ERR_OK)
		call->reply = NULL;
	call_fini(call);
	return err;
}

static enum rfs_err read_page(struct raftfs *fs, uint64_t ino, uint64_t cookie,
			      uint32_t flags, struct raftfs_page *page)
{
	struct call call;
	enum rfs_err err;

	while ((err = ask_page(fs, &call, ino, cookie, flags)) == RFS_ERR_OK &&
	       call.reply->n_entries == 0 && call.reply->value > cookie) {
		cookie = call.reply->value;
		call_fini(&call);
	}
	return end_page(&call, err, page);
}

enum rfs_err raftfs_readdir(struct raftfs *fs, uint64_t ino, uint64_t cookie,
			    bool plus, struct raftfs_page *page)
{
	return read_page(fs, ino, cookie,
			 plus ? DISTRIBUTED_FS__READDIR_FLAG__READDIR_PLUS : 0,
			 page);
}

enum rfs_err look_sparse_page(struct raftfs *fs, uint64_t dir, uint64_t cookie,
			      struct raftfs_page *page)
{
	return read_page(fs, dir, cookie,
			 DISTRIBUTED_FS__READDIR_FLAG__READDIR_PLUS |
				 DISTRIBUTED_FS__READDIR_FLAG__READDIR_SPARSE,
			 page);
}

enum rfs_err look_held_page(struct raftfs *fs, uint64_t dir, uint64_t hold,
			    struct raftfs_page *page)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_READDIR);
	call.request.ino = dir;
	call.request.count = LOOK_PAGE_ENTRIES;
	call.request.flags = DISTRIBUTED_FS__READDIR_FLAG__READDIR_PLUS;
	call.request.terms_of_hold = hold;
	return end_page(&call, session_run(fs, &call), page);
}

bool look_ahead_begin(struct raftfs *fs, uint64_t dir, uint64_t cookie,
		      uint32_t count, struct call *call)
{
	call_init(call, DISTRIBUTED_FS__FILE_OP__OP_READDIR);
	call->takes_busy = true;
	call->request.ino = dir;
	call->request.cookie = cookie;
	call->request.count = count;
	call->request.flags = DISTRIBUTED_FS__READDIR_FLAG__READDIR_PLUS |
			      DISTRIBUTED_FS__READDIR_FLAG__READDIR_AHEAD;
	if (session_begin(fs, call) == RFS_ERR_OK)
		return true;
	call_fini(call);
	return false;
}

bool look_ahead_end(struct raftfs *fs, struct call *call,
		    struct raftfs_page *page)
{
	const bool has_page = session_end(fs, call) == RFS_ERR_OK &&
			      fill_page(call->reply, page) == RFS_ERR_OK;

	if (has_page) {
		/* In an earlier tree, an empty page need not be the last. */
		page->end = call->reply->end;
		call->reply = NULL;
	}
	call_fini(call);
	return has_page;
}

void raftfs_page_free(struct raftfs_page *page)
{
	free(page->entries);
	distributed_fs__file_reply__free_unpacked(page->reply, NULL);
	*page = (struct raftfs_page){.end = true};
}

enum rfs_err look_prepare(const struct look_question *question, uint64_t ino,
			  struct call *call)
{
	call_init(call, question->op);
	call->request.ino = ino;
	return question->op == DISTRIBUTED_FS__FILE_OP__OP_GETXATTR
		       ? convert_xattr_name(question->name, &call->request.name)
		       : RFS_ERR_OK;
}

size_t look_copy_value(const DistributedFs__FileReply *reply, void *to)
{
	size_t bytes = reply->data.len;
	char *text = to;

	if (text != NULL && bytes > 0)
		memcpy(text, reply->data.data, bytes);
	for (size_t i = 0; i < reply->n_names; i++) {
		const ProtobufCBinaryData *name = &reply->names[i];

		if (text != NULL && name->len > 0)
			memcpy(text + bytes, name->data, name->len);
		bytes += name->len + 1;
		if (text != NULL)
			text[bytes - 1] = '\0';
	}
	return bytes;
}

/* As getxattr(2): bytes 0 asks for the size. */
static enum rfs_err read_value(struct raftfs *fs,
			       const struct look_question *question,
			       uint64_t ino, void *to, size_t bytes,
			       size_t *got)
{
	struct call call;
	enum rfs_err err = look_prepare(question, ino, &call);

	if (err == RFS_ERR_OK)
		err = session_run(fs, &call);
	if (err == RFS_ERR_OK && bytes > 0 &&
	    look_copy_value(call.reply, NULL) > bytes)
		err = RFS_ERR_RANGE;
	if (err == RFS_ERR_OK)
		*got = look_copy_value(call.reply, bytes > 0 ? to : NULL);
	call_fini(&call);
	return err;
}

enum rfs_err raftfs_getxattr(struct raftfs *fs, uint64_t ino, const char *name,
			     void *value, size_t bytes, size_t *got)
{
	const struct look_question question = {
		DISTRIBUTED_FS__FILE_OP__OP_GETXATTR, name};

	return read_value(fs, &question, ino, value, bytes, got);
}

enum rfs_err raftfs_listxattr(struct raftfs *fs, uint64_t ino, char *names,
			      size_t bytes, size_t *got)
{
	const struct look_question question = {
		.op = DISTRIBUTED_FS__FILE_OP__OP_LISTXATTR};

	return read_value(fs, &question, ino, names, bytes, got);
}

enum rfs_err raftfs_objects(struct raftfs *fs, struct raftfs_objects *objects)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_STATFS);
	enum rfs_err err = session_run(fs, &call);

	if (err == RFS_ERR_OK && !call.reply->has_objects)
		err = RFS_ERR_NOTSUP;
	if (err == RFS_ERR_OK)
		*objects = (struct raftfs_objects){
			.stored_bytes = call.reply->stored_bytes,
			.cached_bytes = call.reply->cached_bytes,
			.waiting_bytes = call.reply->waiting_bytes,
		};
	call_fini(&call);
	return err;
}

enum rfs_err raftfs_statfs(struct raftfs *fs, struct raftfs_space *space)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_STATFS);
	enum rfs_err err = session_run(fs, &call);

	if (err == RFS_ERR_OK) {
		space->total_bytes = call.reply->total_bytes;
		space->free_bytes = call.reply->free_bytes;
		space->files = call.reply->files;
	}
	call_fini(&call);
	return err;
}

enum rfs_err raftfs_sync_point(struct raftfs *fs)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_SYNC_POINT);
	enum rfs_err err = session_run(fs, &call);

	call_fini(&call);
	return err;
}
