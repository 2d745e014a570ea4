/* New files are copied back. Old ones get only their unsent changes, in place,
 * because they have attributes and links that the mount does not know. The
 * script removes nothing that it has not kept, and changes only directories
 * that it has made, or that are empty and stand in the place of a lost one. */
#include "client/mount/file/unsent_script.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "client/mount/base/saved_changes.h"
#include "client/mount/file/unsent_reach.h"
#include "common/list.h"
#include "common/units.h"

#define OWNER_AND_MODE (COMMAND_SET_UID | COMMAND_SET_GID | COMMAND_SET_MODE)

/* clang-format off */
static const char script_head[] =
	"#!/bin/sh\n"
	"# Copies the unsent files of a raftfs mount back: sh restore.sh MOUNTPOINT\n"
	"# See \"Unsent files\" in raftfs-mount(8).\n"
	"# shellcheck disable=SC2015,SC2016,SC2317 # chains of steps, names with $, unused functions\n"
	"saved=$(CDPATH='' cd -- \"$(dirname -- \"$0\")\" && pwd) &&\n"
	"\tCDPATH='' cd -- \"${1:?usage: sh restore.sh MOUNTPOINT}\" || exit 2\n"
	"umask 077\n"
	"me=$(id -u) status=0 closed=// made=// clean=/ way=\n"
	"# A name must not steer the terminal, so the control characters of ASCII and Unicode become \\ooo.\n"
	"escapes=$(for n in $(seq 31) 127; do printf 's/\\\\o%03o/\\\\\\\\%03o/g;' \"$n\" \"$n\"; done\n"
	"\tfor n in $(seq 128 159); do printf 's/\\\\o302\\\\o%03o/\\\\\\\\302\\\\\\\\%03o/g;' \"$n\" \"$n\"; done)\n"
	"say() { printf %s \"$*\" | LC_ALL=C sed -z \"$escapes\"; echo; }\n"
	"fail() { say \"restore.sh: $*\" >&2; status=1; false; }\n"
	"has() { [ \"$(stat -c %i \"$2\" 2>/dev/null)\" = \"$1\" ]; }\n"
	"exists() { [ -e \"$1\" ] || [ -L \"$1\" ]; }\n"
	"attributes() { stat -c '%u:%g %04a' \"$1\"; }\n"
	"no_owner() {\n"
	"\tfail \"$1 is not restored: cannot make it for owner $2.\" \\\n"
	"\t\t'If root is squashed here, run this script on a node'\n"
	"}\n"
	"is_open() { # path: its directories are fit to receive it\n"
	"\tup=$1\n"
	"\twhile up=${up%/*}; [ \"$up\" != . ]; do\n"
	"\t\tcase $closed in *\"//$up//\"*)\n"
	"\t\t\tfail \"$1 is not restored, because of $up\"; return;;\n"
	"\t\tesac\n"
	"\tdone\n"
	"}\n"
	"# $way has the saved permissions of the path and of its directories.\n"
	"reach() { \"$program\" --reach \"$1\" \"$2\" \"$way\"; }\n"
	"is_safe() { # path: nobody could reach it there who could not before\n"
	"\tcase $made in *\"//${1%/*}//\"*) return 0;; esac\n"
	"\treach put \"$1\" ||\n"
	"\t\tfail \"$1 is not restored: users could reach it who could not before;\" \\\n"
	"\t\t\t'protect its directory, or copy it by hand'\n"
	"}\n"
	"has_group() { [ \"$(stat -c %g \"$1\")\" = \"${2#*:}\" ]; }\n"
	"# Nobody can set a ctime back. This script moves it, so it asks once for each inode.\n"
	"is_unchanged() { # path, time of the mount's last contact\n"
	"\tset -- \"$(stat -c %i \"$1\")\" \"$(stat -c %.9Z \"$1\" | tr -dc 0-9-)\" \"$2\"\n"
	"\tcase $clean in *\"/$1/\"*) return 0;; esac\n"
	"\t[ \"$2\" -le \"$3\" ] && clean=$clean$1/\n"
	"}\n"
	"conflict() { # path\n"
	"\tfail \"$1 may lose another client's change; compare it with\" \\\n"
	"\t\t\"$saved/replaced/${1#./}\"\n"
	"}\n"
	"keep() { # path\n"
	"\tmkdir -p \"$saved/replaced/${1%/*}\" &&\n"
	"\t\tcp -aT --backup=numbered \"$1\" \"$saved/replaced/$1\" &&\n"
	"\t\tsay \"replaced $1\" && return\n"
	"\tfail \"$1 is not restored: cannot keep its present version\"\n"
	"}\n";

static const char script_dirs[] =
	"set_dir() { # as dir\n"
	"\tif has_group \"$1\" \"$2\" && { [ \"$4\" = new ] || [ -d \"$saved/files/$1\" ]; }; then\n"
	"\t\ttar --no-unquote -C \"$saved/files\" -cf - --format=posix --acls --xattrs \\\n"
	"\t\t\t--no-recursion \"$1\" |\n"
	"\t\t\ttar -xpf - --no-same-owner --acls --xattrs --xattrs-include='*' ||\n"
	"\t\t\tfail \"$1 lacks some attributes\"\n"
	"\tfi\n"
	"\treach set \"$1\" || fail \"$1 lacks its permissions\"\n"
	"}\n"
	"renew() { # as dir; an empty directory stands in the place of the saved one\n"
	"\tcase $4 in new | 0) return 1;; esac\n"
	"\tcase $(stat -c %u \"$1\") in \"$me\" | \"${2%:*}\") ;; *) return 1;; esac\n"
	"\t[ -z \"$(find \"$1\" ! -type d -print -quit 2>&1)\" ] && reach renew \"$1\" &&\n"
	"\t\tchown -h \"$2\" \"$1\" 2>/dev/null && set_dir \"$@\" &&\n"
	"\t\tsay \"gave $1 its saved owner and mode\"\n"
	"}\n"
	"make_dir() { # as dir\n"
	"\tis_open \"$1\" || return\n"
	"\tif [ -d \"$1\" ] && [ ! -L \"$1\" ]; then\n"
	"\t\t[ \"$2\" = - ] || has \"$4\" \"$1\" || renew \"$@\" ||\n"
	"\t\t\t[ \"$(attributes \"$1\")\" = \"$2 $3\" ] ||\n"
	"\t\t\tfail \"$1 keeps its owner and mode; the saved ones are $2 $3\"\n"
	"\t\treturn 0\n"
	"\tfi\n"
	"\t[ \"$2\" = - ] || is_safe \"$1\" || return\n"
	"\tif exists \"$1\"; then\n"
	"\t\t[ \"$4\" = new ] || fail \"$1 is no directory\" || return\n"
	"\t\tkeep \"$1\" && rm -f \"$1\" || return\n"
	"\tfi\n"
	"\tmkdir -m 700 \"$1\" || fail \"$1 is not restored\" || return\n"
	"\tif [ \"$2\" = - ]; then\n"
	"\t\tfail \"$1 was missing, and is private now; set its owner and mode\"\n"
	"\telif chown -h \"$2\" \"$1\" 2>/dev/null || [ \"${2%:*}\" = \"$me\" ]; then\n"
	"\t\tmade=$made$1//\n"
	"\t\t[ \"$4\" = new ] || say \"made $1 again\"\n"
	"\telse\n"
	"\t\trmdir \"$1\"; no_owner \"$1\" \"$2\"; return\n"
	"\tfi\n"
	"\ttrue\n"
	"}\n"
	"dir() { # path, owner or -, mode, inode or \"new\"\n"
	"\tmake_dir \"$@\" || closed=$closed$1//\n"
	"}\n"
	"end_dir() { # as dir\n"
	"\tcase $made in *\"//$1//\"*) ;; *) return;; esac\n"
	"\tset_dir \"$@\"\n"
	"\tcheck \"$@\"\n"
	"}\n"
	"check() { # path, owner, mode\n"
	"\t[ \"$(attributes \"$1\")\" = \"$2 $3\" ] ||\n"
	"\t\tfail \"$1 has $(attributes \"$1\") instead of $2 $3\"\n"
	"}\n";

static const char script_new[] =
	"is_copy() { # path; it equals $temp, as after an earlier run\n"
	"\t[ \"$(stat -c '%F %u:%g %a' \"$1\")\" = \"$(stat -c '%F %u:%g %a' \"$temp\")\" ] &&\n"
	"\t\t[ \"$(readlink \"$1\")\" = \"$(readlink \"$temp\")\" ] &&\n"
	"\t\t{ [ -L \"$1\" ] || [ ! -f \"$1\" ] || cmp -s \"$1\" \"$temp\" 2>/dev/null; }\n"
	"}\n"
	"put() { # path; renames $temp to it\n"
	"\tif [ -d \"$1\" ] && [ ! -L \"$1\" ]; then\n"
	"\t\tfail \"$1 is not restored: it is a directory now\"\n"
	"\telif ! exists \"$1\" || keep \"$1\"; then\n"
	"\t\t! exists \"$1\" || is_unchanged \"$1\" \"$contact\" || is_copy \"$1\" ||\n"
	"\t\t\tconflict \"$1\"\n"
	"\t\tmv -fT \"$temp\" \"$1\" && return\n"
	"\t\tfail \"$1 is not restored\"\n"
	"\tfi\n"
	"\trm -f \"$temp\"; false\n"
	"}\n"
	"new() { # path, owner, mode; sets $f\n"
	"\tf=$1 temp=${1%/*}/.restore.$$\n"
	"\tis_open \"$f\" && is_safe \"$f\" || return\n"
	"\texists \"$saved/files/$f\" || fail \"$f was not saved whole\" || return\n"
	"\tif ! cp -aT \"$saved/files/$f\" \"$temp\"; then\n"
	"\t\trm -f \"$temp\"\n"
	"\t\t[ \"${2%:*}\" = \"$me\" ] || no_owner \"$f\" \"$2\" || return\n"
	"\t\tcp -aT --no-preserve=ownership \"$saved/files/$f\" \"$temp\" ||\n"
	"\t\t\t{ rm -f \"$temp\"; fail \"$f is not restored\"; return; }\n"
	"\tfi\n"
	"\t{ [ \"$me\" = 0 ] && has_group \"$temp\" \"$2\"; } || reach set \"$temp\" ||\n"
	"\t\t{ rm -f \"$temp\"; fail \"$f is not restored\"; return; }\n"
	"\tput \"$f\" || return\n"
	"\t[ -L \"$f\" ] || check \"$@\" || true\n"
	"}\n"
	"also() { # path; gives $f this name too\n"
	"\ttemp=${1%/*}/.restore.$$\n"
	"\thas \"$(stat -c %i \"$f\")\" \"$1\" && return\n"
	"\tis_open \"$1\" && is_safe \"$1\" || return\n"
	"\tln -PT \"$f\" \"$temp\" || fail \"$1 is not restored\" && put \"$1\"\n"
	"}\n";

static const char script_old[] =
	"old() { # inode, its likely paths; sets $f\n"
	"\tinode=$1; shift\n"
	"\tfor f; do has \"$inode\" \"$f\" && return; done\n"
	"\t[ -e \"$saved/inodes\" ] ||\n"
	"\t\tfind . -xdev -printf '%i %p\\0' >\"$saved/inodes\" 2>/dev/null\n"
	"\tf=$(grep -azm1 \"^$inode \" \"$saved/inodes\" | tr '\\0' /)\n"
	"\tf=${f#* }; f=${f%/}\n"
	"\thas \"$inode\" \"$f\" && say \"found $1 at $f\"\n"
	"}\n"
	"# A second run must not append the same bytes again.\n"
	"is_done() { [ -e \"$saved/done/$inode\" ]; }\n"
	"look() { # time of the last contact; sets $changed\n"
	"\tis_done || is_unchanged \"$f\" \"$1\" && changed='' || changed=yes\n"
	"}\n"
	"begin() { # saved path, offset of the first saved byte, \"append\" or \"write\"\n"
	"\tfrom=$saved/files/$1 mode=''\n"
	"\t[ -f \"$from\" ] || from=$saved/partial/$1\n"
	"\t[ -f \"$from\" ] || fail \"$1 was not saved\" || return\n"
	"\tif ! (true <>\"$f\") 2>/dev/null; then\n"
	"\t\tmode=$(stat -c %a \"$f\")\n"
	"\t\tchmod u+rw \"$f\" || fail \"$f is not restored\" || return\n"
	"\tfi\n"
	"\t[ \"$(stat -c %s \"$f\")\" -ge \"$2\" ] ||\n"
	"\t\tfail \"$f has a gap before byte $2; check it\"\n"
	"\tif [ \"$3\" = append ]; then\n"
	"\t\t[ -z \"$changed\" ] ||\n"
	"\t\t\tfail \"$f may have another client's change before the appended bytes\"\n"
	"\t\tsay \"appended to $f\"; return\n"
	"\tfi\n"
	"\t[ -z \"$changed\" ] || conflict \"$f\"\n"
	"\tkeep \"$f\" || { [ -z \"$mode\" ] || chmod \"$mode\" \"$f\"; false; }\n"
	"}\n"
	"copy() { # offset, bytes, append or seek_bytes, offset in the target\n"
	"\tdd if=\"$from\" of=\"$f\" bs=1M iflag=skip_bytes,count_bytes skip=\"$1\" \\\n"
	"\t\tcount=\"$2\" oflag=\"$3\" seek=\"$4\" conv=notrunc status=none\n"
	"}\n"
	"xattr() { said=$(setfattr -h \"$@\" \"$f\" 2>&1) || fail \"$said\"; }\n"
	"end() { # follows the last step\n"
	"\tresult=$?\n"
	"\t[ -z \"$mode\" ] || chmod \"$mode\" \"$f\"\n"
	"\t[ \"$result\" = 0 ] || fail \"$f lacks some saved bytes\" || return\n"
	"\tmkdir -p \"$saved/done\" && true >\"$saved/done/$inode\"\n"
	"}\n"
	"\"$program\" --reach put ./x i0/i0 2>/dev/null || program=raftfs-mount\n"
	"\"$program\" --reach put ./x i0/i0 ||\n"
	"\t{ fail 'needs a raftfs-mount in PATH that knows --reach'; exit 2; }\n"
	"rm -f \"$saved/inodes\"\n"
	"[ ! -e \"$saved/INCOMPLETE\" ] ||\n"
	"\tfail 'the saving is incomplete: files or writes are missing'\n"
	"[ \"$me\" = 0 ] || chmod -fR u+rX \"$saved/files\" \"$saved/partial\"\n";
/* clang-format on */

static void print_path(FILE *out, const struct unsent_name *name)
{
	char *path = unsent_tree_path(name);

	unsent_tree_quote(out, path);
	free(path);
}

static void print_way(FILE *out, const struct unsent_name *name)
{
	fputs("way=", out);
	unsent_reach_print(out, name);
	fputs("; ", out);
}

static bool is_write(const struct unsent_step *step)
{
	return step->kind == UNSENT_WRITE || step->kind == UNSENT_APPEND;
}

/* An inode with unknown attributes stays private. */
static void print_entry(FILE *out, const char *verb,
			const struct unsent_inode *inode)
{
	const struct raftfs_attr *attr = &inode->attr;
	const bool is_known = inode->is_new || inode->is_found;

	print_way(out, inode->names);
	fputs(verb, out);
	print_path(out, inode->names);
	if (!is_known && S_ISDIR(attr->mode))
		fputs(" - 0700", out);
	else
		fprintf(out, " %" PRIu32 ":%" PRIu32 " %04o", attr->uid,
			attr->gid,
			is_known || inode->set_mask & COMMAND_SET_MODE
				? attr->mode & 07777
				: 0600);
}

/* Links the names from `name` on to $f, except the path `skipped`. */
static void print_links(FILE *out, const struct unsent_name *name,
			const char *skipped)
{
	for (; name != NULL; name = name->next) {
		char *path = unsent_tree_path(name);

		if (!name->is_made_up &&
		    (skipped == NULL || strcmp(path, skipped) != 0)) {
			fputc('\t', out);
			print_way(out, name);
			fputs("also", out);
			unsent_tree_quote(out, path);
			fputc('\n', out);
		}
		free(path);
	}
}

static void print_new(FILE *out, const struct unsent_inode *inode)
{
	print_entry(out, "new", inode);
	if (inode->names->next != NULL) {
		fputs(" && {\n", out);
		print_links(out, inode->names->next, NULL);
		fputc('}', out);
	}
	fputc('\n', out);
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
	fprintf(out, " &&\n\t\tcopy %" PRIu64 " %" PRIu64 " %s %" PRIu64,
		offset, step->offset + step->data.bytes - offset,
		appends ? "append" : "seek_bytes", appends ? 0 : offset);
	return step;
}

static void print_content(FILE *out, const struct unsent_inode *inode)
{
	const struct unsent_step *step;
	uint64_t first = UINT64_MAX;
	bool overwrites = false;

	DL_FOREACH (inode->steps, step) {
		if (is_write(step) && step->offset < first)
			first = step->offset;
		overwrites |= step->kind == UNSENT_WRITE ||
			      step->kind == UNSENT_RESIZE;
	}
	if (first > inode->kept_bytes || first == UINT64_MAX)
		first = 0;
	fputs("\tis_done || { begin", out);
	print_path(out, inode->names);
	fprintf(out, " %" PRIu64, first);
	fputs(overwrites ? " write" : " append", out);
	fputs(" && { true", out);
	DL_FOREACH (inode->steps, step)
		if (is_write(step))
			step = print_copy(out, step);
		else if (step->kind == UNSENT_RESIZE)
			fprintf(out, " &&\n\t\ttruncate -s %" PRIu64 " \"$f\"",
				step->offset);
	fputs("\n\t\tend; }; }", out);
}

/* setfattr(1) reads \ooo in a name as one byte, so a backslash becomes \134. */
static void print_xattr(FILE *out, const struct unsent_step *step)
{
	fprintf(out, " &&\n\txattr %s '",
		step->kind == UNSENT_SET_XATTR ? "-n" : "-x");
	for (size_t i = 0; i < step->name.bytes; i++) {
		const uint8_t byte = step->name.data[i];

		if (byte < ' ' || byte > '~' || byte == '\\' || byte == '\'')
			fprintf(out, "\\%03o", byte);
		else
			fputc(byte, out);
	}
	fputs(step->data.bytes > 0 ? "' -v 0x" : "'", out);
	for (size_t i = 0; i < step->data.bytes; i++)
		fprintf(out, "%02x", step->data.data[i]);
}

static void print_old(FILE *out, const struct unsent_inode *inode)
{
	const struct raftfs_attr *attr = &inode->attr;
	const struct unsent_step *step;
	const struct unsent_name *name;

	fprintf(out, "if old %" PRIu64, inode->ino);
	DL_FOREACH (inode->names, name)
		print_path(out, name);
	if (inode->old_path != NULL)
		unsent_tree_quote(out, inode->old_path);
	fprintf(out, "; then\n\tlook %" PRId64 "\n",
		unsent_tree_is_untouched(inode)
			? MAX(inode->in_cluster.ctime_ns, inode->contact_ns)
			: inode->contact_ns);
	if (inode->has_data)
		print_content(out, inode);
	else
		fputs("\t[ -z \"$changed\" ] || fail \"$f may lose attributes "
		      "that another client has set\"\n\ttrue",
		      out);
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
	fputs(" ||\n\tfail \"$f lacks some unsent changes\"\n", out);
	/* A new file may take the old name. */
	if (inode->has_data)
		print_links(out, inode->names, inode->old_path);
	fputs("else\n\tfail", out);
	print_path(out, inode->names);
	fprintf(out, " 'belongs to inode %" PRIu64 ", which is not found'\n",
		inode->ino);
	if (inode->has_data && !inode->names->is_made_up)
		print_new(out, inode);
	fputs("fi\n", out);
}

/* --- directories --- */

static void print_dir(FILE *out, const char *verb,
		      const struct unsent_inode *dir)
{
	print_entry(out, verb, dir);
	if (dir->is_new)
		fputs(" new\n", out);
	else /* With unsent attributes, the inode's number proves nothing. */
		fprintf(out, " %" PRIu64 "\n",
			dir->set_mask & OWNER_AND_MODE ? 0 : dir->ino);
}

static void print_dir_start(FILE *out, const struct unsent_inode *dir)
{
	if (!dir->names->is_made_up) {
		print_dir(out, "dir", dir);
		return;
	}
	fprintf(out,
		"closed=$closed./%s//\n"
		"fail 'the path of directory ./%s is not known; try: find . "
		"-inum %" PRIu64 "'\n",
		dir->names->text, dir->names->text, dir->ino);
}

static void print_dir_changes(FILE *out, const struct unsent_inode *dir)
{
	fputs("fail", out);
	print_path(out, dir->names);
	fputs(" 'is a directory; set these unsent attributes yourself:'", out);
	if (dir->set_mask & COMMAND_SET_UID)
		fprintf(out, " owner %" PRIu32, dir->attr.uid);
	if (dir->set_mask & COMMAND_SET_GID)
		fprintf(out, " group %" PRIu32, dir->attr.gid);
	if (dir->set_mask & COMMAND_SET_MODE)
		fprintf(out, " mode %04o", dir->attr.mode & 07777);
	fputs(dir->steps != NULL ? " 'ACL or extended attributes'\n" : "\n",
	      out);
}

/* A directory comes after its parent, or before it if `is_end`. */
static void print_dirs(const struct unsent_tree *tree, bool is_end, FILE *out)
{
	const struct unsent_inode *dir;
	size_t deepest = 0;

	table_for_each (&tree->inodes, dir)
		deepest = MAX(deepest, unsent_tree_depth(dir));
	for (size_t n = 0; n < deepest; n++)
		table_for_each (&tree->inodes, dir) {
			if (!S_ISDIR(dir->attr.mode) ||
			    !(dir->is_new || dir->has_saved) ||
			    unsent_tree_depth(dir) !=
				    (is_end ? deepest - n : n + 1))
				continue;
			if (is_end)
				print_dir(out, "end_dir", dir);
			else
				print_dir_start(out, dir);
		}
}

void unsent_script_restore(const struct unsent_tree *tree, FILE *out)
{
	const struct unsent_inode *inode;

	fprintf(out, "%sset --", script_head);
	unsent_tree_quote(out, mountstate->head.program);
	fprintf(out, "\nprogram=$1\n%s%s%s", script_dirs, script_new,
		script_old);
	fprintf(out, "contact=%" PRId64 "\n", saved_changes_contact_ns());
	print_dirs(tree, false, out);
	table_for_each (&tree->inodes, inode) {
		if (inode->is_new ||
		    (inode->names == NULL && inode != tree->root))
			continue;
		if (inode != tree->root && !S_ISDIR(inode->attr.mode)) {
			if (inode->steps != NULL || inode->set_mask != 0)
				print_old(out, inode);
		} else if (inode->steps != NULL ||
			   inode->set_mask & OWNER_AND_MODE) {
			print_dir_changes(out, inode);
		}
	}
	table_for_each (&tree->inodes, inode)
		if (inode->is_new && inode->names != NULL &&
		    !S_ISDIR(inode->attr.mode))
			print_new(out, inode);
	print_dirs(tree, true, out);
	table_for_each (&tree->inodes, inode)
		if (inode->lacks_acl && inode->names != NULL) {
			fputs("fail", out);
			print_path(out, inode->names);
			fputs(" 'is private, because its inherited ACL is not "
			      "known; set its ACL and mode'\n",
			      out);
		}
	if (tree->record_bytes > 0)
		fputs("say \"This script does not repeat "
		      "$saved/removed-and-renamed.txt\"\n",
		      out);
	fputs("sync . && exit $status\n", out);
}

void unsent_script_names(const struct unsent_tree *tree, FILE *out)
{
	fputs("# Unsent removals, renames and links, oldest first. The cluster "
	      "may have the first ones.\n"
	      "# A rename replaces its target. \"(new)\" marks a file whose "
	      "creation was unsent too.\n"
	      "# Others may have changed these paths since. Look before you "
	      "repeat a change.\n",
	      out);
	fputs(tree->record, out);
}
