/* New inodes return through tar(1). Old ones are changed in place, because they
 * have attributes and links that the mount does not know. */
#include "client/mount/file/unsent_script.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/check.h"
#include "common/list.h"
#include "common/units.h"

static const char restore_head[] =
	"#!/bin/sh\n"
	"# Copies the unsent files of a raftfs mount back: sh restore.sh "
	"MOUNTPOINT\n"
	"# files/ has whole files. partial/ has only the unsent bytes of "
	"others, between holes.\n"
	"# A file that is replaced or changed stays as NAME.~1~. See "
	"raftfs-mount(8).\n"
	"saved=$(cd \"$(dirname \"$0\")\" && pwd) &&\n"
	"\tcd \"${1:?usage: sh restore.sh MOUNTPOINT}\" || exit 2\n"
	"status=0\n"
	"fail() { printf 'restore.sh: %s\\n' \"$*\" >&2; status=1; false; }\n"
	"[ ! -e \"$saved/INCOMPLETE\" ] || fail 'the saving is incomplete: "
	"files or writes are missing'\n"
	"dir() { # path\n"
	"\t[ ! -L \"$1\" ] && mkdir -p \"$1\" || fail \"$1 is no directory; "
	"move it away\" || exit\n"
	"}\n"
	"has() { [ \"$(stat -c %i \"$2\" 2>/dev/null)\" = \"$1\" ]; }\n"
	"old() { # inode, path, path before the renames\n"
	"\tfor f in \"$2\" \"$3\"; do has \"$1\" \"$f\" && return; done\n"
	"\tfail \"$2 is not restored: another file or none has that name; look "
	"for inode $1\"\n"
	"}\n"
	"keep() { [ ! -e \"$f\" ] || cp -pf --backup=numbered \"$f\" \"$f\"; "
	"}\n"
	"is_whole() { [ -f \"$saved/files/$1\" ]; }\n"
	"whole() { # inode, path\n"
	"\tf=$2 from=$saved/files/$2\n"
	"\tif has \"$1\" \"$f\"; then keep && cp \"$from\" \"$f\"\n"
	"\telse cp -aT --backup=numbered \"$from\" \"$f\"; fi || fail \"$f is "
	"not restored\"\n"
	"}\n"
	"partial() { # as old, and the offset of the first saved byte\n"
	"\tfrom=$saved/partial/$2\n"
	"\t[ -f \"$from\" ] || fail \"$2 was not saved\" && old \"$@\" || "
	"return\n"
	"\t[ \"$(stat -c %s \"$f\")\" -ge \"$4\" ] || fail \"$f has a gap "
	"before byte $4; check it\"\n"
	"\tkeep\n"
	"}\n"
	"copy() { # offset, bytes, append or seek_bytes, offset in the target\n"
	"\tdd if=\"$from\" of=\"$f\" bs=1M iflag=skip_bytes,count_bytes "
	"skip=\"$1\" count=\"$2\" \\\n"
	"\t\toflag=\"$3\" seek=\"$4\" conv=notrunc status=none\n"
	"}\n";

static const char restore_new[] =
	"[ ! -s \"$saved/new.list\" ] || tar -C \"$saved/files\" -c "
	"--format=posix --sparse --xattrs \\\n"
	"\t--no-recursion --null -T \"$saved/new.list\" |\n"
	"\ttar -xp --numeric-owner --xattrs --xattrs-include='*' "
	"--backup=numbered ||\n"
	"\tfail 'some new files are not restored'\n"
	"(cd \"$saved/files\" && xargs -0r stat -c '' <../new.list >/dev/null) "
	"|| status=1\n";

static void print_path(FILE *out, const struct unsent_name *name)
{
	char *path = unsent_tree_path(name);

	unsent_tree_quote(out, path);
	free(path);
}

static bool is_write(const struct unsent_step *step)
{
	return step->kind == UNSENT_WRITE || step->kind == UNSENT_APPEND;
}

static void print_place(FILE *out, const char *verb,
			const struct unsent_inode *inode)
{
	fprintf(out, "%s %" PRIu64, verb, inode->ino);
	print_path(out, inode->names);
	unsent_tree_quote(out, inode->old_path);
}

/* One command copies writes that follow one another. Returns the last. */
static const struct unsent_step *print_copy(FILE *out,
					    const struct unsent_step *step)
{
	const uint64_t offset = step->offset;
	const bool appends = step->kind == UNSENT_APPEND;

	while (step->next != NULL && step->next->kind == step->kind &&
	       step->next->offset == step->offset + step->data.bytes)
		step = step->next;
	fprintf(out, "\tcopy %" PRIu64 " %" PRIu64 " %s %" PRIu64, offset,
		step->offset + step->data.bytes - offset,
		appends ? "append" : "seek_bytes", appends ? 0 : offset);
	return step;
}

static void print_content(FILE *out, const struct unsent_inode *inode)
{
	const struct unsent_step *step;
	uint64_t first = UINT64_MAX;

	DL_FOREACH (inode->steps, step)
		if (is_write(step) && step->offset < first)
			first = step->offset;
	if (first > inode->kept_bytes || first == UINT64_MAX)
		first = 0;
	fputs("if is_whole", out);
	print_path(out, inode->names);
	fputs("; then\n", out);
	print_place(out, "\twhole", inode);
	print_place(out, "\nelif partial", inode);
	fprintf(out, " %" PRIu64 "; then\n", first);
	DL_FOREACH (inode->steps, step) {
		if (is_write(step))
			step = print_copy(out, step);
		else if (step->kind == UNSENT_RESIZE)
			fprintf(out, "\ttruncate -s %" PRIu64 " \"$f\"",
				step->offset);
		else
			continue;
		fputs(" || fail \"$f is not whole\"\n", out);
	}
	fputs("else false; fi", out);
}

static void print_xattr(FILE *out, const struct unsent_step *step)
{
	char *name = strndup((const char *)step->name.data, step->name.bytes);

	CHECK(name != NULL);
	fprintf(out, " &&\n\tsetfattr -h %s",
		step->kind == UNSENT_SET_XATTR ? "-n" : "-x");
	unsent_tree_quote(out, name);
	if (step->data.bytes > 0)
		fputs(" -v 0x", out);
	for (size_t i = 0; i < step->data.bytes; i++)
		fprintf(out, "%02x", step->data.data[i]);
	fputs(" \"$f\"", out);
	free(name);
}

static void print_old(FILE *out, const struct unsent_inode *inode)
{
	const struct raftfs_attr *attr = &inode->attr;
	const struct unsent_step *step;

	if (inode->has_data)
		print_content(out, inode);
	else
		print_place(out, "old", inode);
	if (inode->set_mask & COMMAND_SET_UID)
		fprintf(out, " &&\n\tchown -h +%" PRIu32 " \"$f\"", attr->uid);
	if (inode->set_mask & COMMAND_SET_GID)
		fprintf(out, " &&\n\tchgrp -h +%" PRIu32 " \"$f\"", attr->gid);
	DL_FOREACH (inode->steps, step)
		if (step->name.bytes > 0)
			print_xattr(out, step);
	if (inode->set_mask & COMMAND_SET_MODE)
		fprintf(out, " &&\n\tchmod %05o \"$f\"", attr->mode & 07777);
	if (inode->set_mask & COMMAND_SET_MTIME)
		fprintf(out,
			" &&\n\ttouch -hmd @%s%" PRId64 ".%09" PRId64 " \"$f\"",
			attr->mtime_ns < 0 ? "-" : "",
			imaxabs(attr->mtime_ns / NS_PER_SEC),
			imaxabs(attr->mtime_ns % NS_PER_SEC));
	fputs(" || status=1\n", out);
}

/* --- names in the order of their paths --- */

/* A directory is followed by all that it contains. tar(1) sets its time and
 * mode when it meets a path outside. */
static int compare_paths(const void *a, const void *b)
{
	const char *first = *(char *const *)a;
	const char *second = *(char *const *)b;

	for (; *first == *second && *first != '\0'; first++)
		second++;
	return (*first == '/' ? 1 : 2 * (unsigned char)*first) -
	       (*second == '/' ? 1 : 2 * (unsigned char)*second);
}

/* Prints either the new names, or the old directories. */
static void print_sorted(const struct unsent_tree *tree, bool is_new, FILE *out)
{
	char **all = calloc(table_count(&tree->names) + 1, sizeof(*all));
	const struct unsent_name *name;
	size_t count = 0;

	CHECK(all != NULL);
	table_for_each (&tree->names, name)
		if (name->inode->is_new == is_new &&
		    (is_new || name->inode->has_saved))
			all[count++] = unsent_tree_path(name);
	qsort(all, count, sizeof(*all), compare_paths);
	for (size_t i = 0; i < count; i++) {
		if (is_new) {
			fwrite(all[i], strlen(all[i]) + 1, 1, out);
		} else {
			fputs("dir", out);
			unsent_tree_quote(out, all[i]);
			fputc('\n', out);
		}
		free(all[i]);
	}
	free(all);
}

void unsent_script_restore(const struct unsent_tree *tree, FILE *out)
{
	const struct unsent_inode *inode;

	fputs(restore_head, out);
	print_sorted(tree, false, out);
	fputs(restore_new, out);
	/* A directory gets its mode and time after its files. */
	for (int pass = 0; pass < 2; pass++)
		table_for_each (&tree->inodes, inode)
			if (!inode->is_new && inode->has_data == (pass == 0) &&
			    (inode->names != NULL || inode == tree->root) &&
			    (inode->steps != NULL || inode->set_mask != 0))
				print_old(out, inode);
	fputs("sync . && exit $status\n", out);
}

void unsent_script_new(const struct unsent_tree *tree, FILE *out)
{
	print_sorted(tree, true, out);
}

void unsent_script_names(const struct unsent_tree *tree, FILE *out)
{
	fputs("# Unsent removals and renames, oldest first. The cluster may "
	      "have the first ones.\n"
	      "# Others may have changed these files since. Run the lines that "
	      "you still want\n"
	      "# in the mount point, before restore.sh.\n",
	      out);
	fwrite(tree->commands, 1, tree->commands_bytes, out);
}
