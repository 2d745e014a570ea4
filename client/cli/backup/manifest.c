/* Writes and parses a manifest line by line. */
#include "client/cli/backup/manifest.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>

#include "common/check.h"

#define PLAIN_VERSION	1
#define COMPACT_VERSION 2

/* --- writing --- */

static void put_escaped(FILE *out, const void *data, size_t bytes)
{
	const uint8_t *at = data;

	flockfile(out);
	for (size_t i = 0; i < bytes; i++) {
		if (at[i] > ' ' && at[i] < 0x7f && at[i] != '\\' &&
		    at[i] != '=') {
			putc_unlocked(at[i], out);
			continue;
		}
		putc_unlocked('\\', out);
		for (int shift = 6; shift >= 0; shift -= 3)
			putc_unlocked('0' + ((at[i] >> shift) & 7), out);
	}
	funlockfile(out);
}

static void put_text(FILE *out, const char *key, const char *text)
{
	fprintf(out, " %s=", key);
	put_escaped(out, text, strlen(text));
}

static void put_settings(FILE *out, const struct manifest_settings *settings)
{
	const struct manifest_default_window *window =
		&settings->default_window;

	fprintf(out, " snapshots=%" PRIu64 " window=%" PRId64 ",%" PRId64,
		settings->snapshot_count, settings->window_ns,
		settings->step_ns);
	if (window->window_ns > 0)
		fprintf(out, " default_window=%" PRId64 ",%" PRId64 ",%" PRIu64,
			window->window_ns, window->step_ns,
			window->limit_bytes);
	for (size_t i = 0; i < settings->quota_count; i++) {
		const struct raftfs_quota *quota = &settings->quotas[i];

		fprintf(out,
			" quota=%" PRIu64 ",%" PRIu32 ",%" PRIu64 ",%" PRIu64,
			quota->ino, quota->uid, quota->bytes_max,
			quota->files_max);
	}
	for (size_t i = 0; i < settings->client_count; i++) {
		const struct manifest_client *client = &settings->clients[i];
		char text[sizeof(*client) + 32];

		snprintf(text, sizeof(text),
			 "%s,%s,%s,%" PRIu32 ",%" PRIu32 ",%s", client->name,
			 client->key, client->squash, client->anon_uid,
			 client->anon_gid, client->allow);
		put_text(out, "client", text);
	}
	if (settings->knows_plans) {
		fputs(" plans=", out);
		put_escaped(out, settings->plans, settings->plans_bytes);
	}
}

void manifest_write_head(FILE *out, const struct manifest_head *head)
{
	fprintf(out, MANIFEST_START "%d\n#cluster=",
		head->is_compact ? COMPACT_VERSION : PLAIN_VERSION);
	put_escaped(out, head->cluster, strlen(head->cluster));
	fprintf(out, " index=%" PRIu64 " time=%" PRId64 " since=%" PRIu64,
		head->index, head->ts_ns, head->since);
	if (head->stamp_ns != head->ts_ns)
		fprintf(out, " stamp=%" PRId64, head->stamp_ns);
	if (head->inventory.at != 0)
		fprintf(out,
			" follows=%" PRIx64 " inventory=%" PRIu64 ",%" PRIu64
			",%" PRIx64 " tree=%" PRIx64 " names=%" PRIu64
			" data=%" PRIu64 " unsaved=%" PRIu64,
			head->follows_crc64, head->inventory.at,
			head->inventory.bytes, head->inventory.crc64,
			head->tree_crc64, head->name_count, head->data_bytes,
			head->unsaved_count);
	if (head->settings.are_known)
		put_settings(out, &head->settings);
	putc('\n', out);
}

char *manifest_head_text(const struct manifest_head *head)
{
	char *text = NULL;
	size_t bytes = 0;
	FILE *out = open_memstream(&text, &bytes);

	CHECK(out != NULL);
	manifest_write_head(out, head);
	CHECK(fclose(out) == 0);
	return text;
}

static const struct {
	uint32_t type;
	const char *name;
} types[] = {
	{S_IFREG, "file"},    {S_IFDIR, "dir"},	 {S_IFLNK, "symlink"},
	{S_IFBLK, "block"},   {S_IFCHR, "char"}, {S_IFIFO, "fifo"},
	{S_IFSOCK, "socket"},
};
#define TYPES (sizeof(types) / sizeof(types[0]))

static const char *type_name(uint32_t mode)
{
	for (size_t i = 0; i < TYPES; i++)
		if (types[i].type == (mode & S_IFMT))
			return types[i].name;
	return "unknown";
}

static void put_attr(FILE *out, const struct raftfs_attr *attr)
{
	fprintf(out,
		" type=%s inode=%" PRIu64 " mode=%04o uid=%" PRIu32
		" gid=%" PRIu32 " nlink=%" PRIu32 " mtime=%" PRId64
		" atime=%" PRId64 " ctime=%" PRId64 " version=%" PRIu64,
		type_name(attr->mode), attr->ino, attr->mode & 07777, attr->uid,
		attr->gid, attr->nlink, attr->mtime_ns, attr->atime_ns,
		attr->ctime_ns, attr->version);
	if (S_ISREG(attr->mode))
		fprintf(out, " size=%" PRIu64, attr->size);
	if (S_ISBLK(attr->mode) || S_ISCHR(attr->mode))
		fprintf(out, " rdev=%" PRIu64, attr->rdev);
}

static void put_content(FILE *out, const struct manifest_entry *entry)
{
	fprintf(out, " from=%" PRIu64 " at=%" PRIu64 " sha256=", entry->from,
		entry->at);
	for (size_t i = 0; i < MANIFEST_HASH_BYTES; i++)
		fprintf(out, "%02x", entry->sha256[i]);
}

void manifest_write(FILE *out, const struct manifest_entry *entry)
{
	put_escaped(out, entry->path, strlen(entry->path));
	if (entry->again) {
		fprintf(out, " type=link inode=%" PRIu64 "\n", entry->attr.ino);
		return;
	}
	put_attr(out, &entry->attr);
	if (entry->target != NULL)
		put_text(out, "target", entry->target);
	if (entry->from != 0)
		put_content(out, entry);
	for (size_t i = 0; i < entry->xattr_count; i++) {
		put_text(out, "xattr", entry->xattrs[i].name);
		putc('=', out);
		put_escaped(out, entry->xattrs[i].value,
			    entry->xattrs[i].bytes);
	}
	putc('\n', out);
}

/* --- parsing --- */

/* In place; the result is ended by NUL and never longer. */
static bool unescape(char *text, size_t *bytes)
{
	char *to = text;

	for (const char *at = text; *at != '\0'; at++) {
		if (*at != '\\') {
			*to++ = *at;
			continue;
		}
		unsigned int byte = 0;

		for (int i = 0; i < 3; i++) {
			if (*++at < '0' || *at > '7')
				return false;
			byte = byte * 8 + (unsigned int)(*at - '0');
		}
		if (byte > 0xff)
			return false;
		*to++ = (char)byte;
	}
	*to = '\0';
	*bytes = (size_t)(to - text);
	return true;
}

static char *take_text(char *text)
{
	size_t bytes;

	if (!unescape(text, &bytes) || strlen(text) != bytes)
		return NULL;
	return strdup(text);
}

static bool take_number(const char *text, int base, uint64_t *number)
{
	char *end;

	errno = 0;
	*number = strtoull(text, &end, base);
	return errno == 0 && end != text && *end == '\0';
}

static bool take_hash(const char *text, uint8_t hash[MANIFEST_HASH_BYTES])
{
	unsigned int byte;

	if (strspn(text, "0123456789abcdef") != 2 * MANIFEST_HASH_BYTES ||
	    strlen(text) != 2 * MANIFEST_HASH_BYTES)
		return false;
	for (size_t i = 0; i < MANIFEST_HASH_BYTES; i++) {
		if (sscanf(text + 2 * i, "%2x", &byte) != 1)
			return false;
		hash[i] = (uint8_t)byte;
	}
	return true;
}

/* text is "NAME=VALUE", each escaped. */
static bool take_xattr(char *text, struct manifest_entry *entry)
{
	struct manifest_xattr *more = realloc(
		entry->xattrs, (entry->xattr_count + 1) * sizeof(*more));
	char *value = strchr(text, '=');

	if (more == NULL)
		return false;
	entry->xattrs = more;
	if (value == NULL)
		return false;
	*value++ = '\0';
	struct manifest_xattr xattr = {.name = take_text(text)};

	if (xattr.name == NULL || !unescape(value, &xattr.bytes)) {
		free(xattr.name);
		return false;
	}
	xattr.value = malloc(xattr.bytes + 1);
	if (xattr.value == NULL) {
		free(xattr.name);
		return false;
	}
	memcpy(xattr.value, value, xattr.bytes + 1);
	entry->xattrs[entry->xattr_count++] = xattr;
	return true;
}

static bool take_type(const char *text, struct manifest_entry *entry)
{
	entry->again = strcmp(text, "link") == 0;
	for (size_t i = 0; i < TYPES; i++) {
		if (strcmp(types[i].name, text) == 0) {
			entry->attr.mode |= types[i].type;
			return true;
		}
	}
	return entry->again;
}

/* Numbers: name, base, where to. */
static bool take_numeric(const char *key, const char *text,
			 struct manifest_entry *entry)
{
	struct raftfs_attr *attr = &entry->attr;
	uint64_t mode = 0, uid = attr->uid, gid = attr->gid;
	uint64_t nlink = attr->nlink;
	const struct {
		const char *key;
		int base;
		void *to;
	} fields[] = {
		{"inode", 10, &attr->ino},
		{"mode", 8, &mode},
		{"uid", 10, &uid},
		{"gid", 10, &gid},
		{"nlink", 10, &nlink},
		{"mtime", 10, &attr->mtime_ns},
		{"atime", 10, &attr->atime_ns},
		{"ctime", 10, &attr->ctime_ns},
		{"version", 10, &attr->version},
		{"size", 10, &attr->size},
		{"rdev", 10, &attr->rdev},
		{"from", 10, &entry->from},
		{"at", 10, &entry->at},
	};

	for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++) {
		if (strcmp(fields[i].key, key) != 0)
			continue;
		if (!take_number(text, fields[i].base, fields[i].to) ||
		    mode > 07777 || uid > UINT32_MAX || gid > UINT32_MAX ||
		    nlink > UINT32_MAX)
			return false;
		attr->mode |= (uint32_t)mode;
		attr->uid = (uint32_t)uid;
		attr->gid = (uint32_t)gid;
		attr->nlink = (uint32_t)nlink;
		return true;
	}
	return false;
}

static bool take_field(char *field, struct manifest_entry *entry)
{
	char *value = strchr(field, '=');

	if (value == NULL)
		return false;
	*value++ = '\0';
	if (strcmp(field, "type") == 0)
		return take_type(value, entry);
	if (strcmp(field, "xattr") == 0)
		return take_xattr(value, entry);
	if (strcmp(field, "sha256") == 0)
		return take_hash(value, entry->sha256);
	if (strcmp(field, "target") == 0 && entry->target == NULL)
		return (entry->target = take_text(value)) != NULL;
	return take_numeric(field, value, entry);
}

bool manifest_is_sane(const struct manifest_entry *entry)
{
	const char *at = entry->path;

	if (entry->attr.ino == 0 || (!entry->again && entry->attr.mode == 0) ||
	    (S_ISLNK(entry->attr.mode) && entry->target == NULL) ||
	    (entry->from != 0 && !S_ISREG(entry->attr.mode)))
		return false;
	if (strcmp(at, ".") == 0)
		return S_ISDIR(entry->attr.mode);
	for (;;) {
		size_t bytes = strcspn(at, "/");

		if (bytes == 0 || bytes > RAFTFS_NAME_MAX ||
		    (bytes == 1 && at[0] == '.') ||
		    (bytes == 2 && at[0] == '.' && at[1] == '.'))
			return false;
		if (at[bytes] == '\0')
			return true;
		at += bytes + 1;
	}
}

bool manifest_parse_line(char *line, struct manifest_entry *entry)
{
	char *rest = NULL;
	char *field = strtok_r(line, " ", &rest);

	memset(entry, 0, sizeof(*entry));
	if (field == line && strchr(field, '=') == NULL)
		entry->path = take_text(field);
	if (entry->path == NULL)
		return false;
	while ((field = strtok_r(NULL, " ", &rest)) != NULL)
		if (!take_field(field, entry))
			return false;
	return manifest_is_sane(entry);
}

static enum rfs_err take_quota(const char *text,
			       struct manifest_settings *settings)
{
	const size_t count = settings->quota_count;
	struct raftfs_quota quota = {.ino = 0};

	if (sscanf(text, "%" SCNu64 ",%" SCNu32 ",%" SCNu64 ",%" SCNu64,
		   &quota.ino, &quota.uid, &quota.bytes_max,
		   &quota.files_max) != 4 ||
	    (count > 0 && settings->quotas[count - 1].ino > quota.ino))
		return RFS_ERR_CORRUPT;
	struct raftfs_quota *more =
		realloc(settings->quotas, (count + 1) * sizeof(*more));

	if (more == NULL)
		return RFS_ERR_NOMEM;
	settings->quotas = more;
	more[settings->quota_count++] = quota;
	return RFS_ERR_OK;
}

static enum rfs_err take_client(char *text, struct manifest_settings *settings)
{
	struct manifest_client client = {.anon_uid = 0};
	size_t bytes;
	int allow_at = 0;

	if (!unescape(text, &bytes) || strlen(text) != bytes ||
	    sscanf(text, "%63[^,],%63[^,],%15[^,],%" SCNu32 ",%" SCNu32 ",%n",
		   client.name, client.key, client.squash, &client.anon_uid,
		   &client.anon_gid, &allow_at) != 5 ||
	    allow_at == 0 || bytes - (size_t)allow_at >= sizeof(client.allow))
		return RFS_ERR_CORRUPT;
	memcpy(client.allow, text + allow_at, bytes - (size_t)allow_at);
	struct manifest_client *more =
		realloc(settings->clients,
			(settings->client_count + 1) * sizeof(*more));

	if (more == NULL)
		return RFS_ERR_NOMEM;
	settings->clients = more;
	more[settings->client_count++] = client;
	return RFS_ERR_OK;
}

static enum rfs_err take_plans(char *text, struct manifest_settings *settings)
{
	size_t bytes;

	if (!unescape(text, &bytes) || bytes > sizeof(settings->plans))
		return RFS_ERR_CORRUPT;
	memcpy(settings->plans, text, bytes);
	settings->plans_bytes = bytes;
	settings->knows_plans = true;
	return RFS_ERR_OK;
}

static enum rfs_err take_default_window(const char *text,
					struct manifest_default_window *window)
{
	return sscanf(text, "%" SCNd64 ",%" SCNd64 ",%" SCNu64,
		      &window->window_ns, &window->step_ns,
		      &window->limit_bytes) == 3
		       ? RFS_ERR_OK
		       : RFS_ERR_CORRUPT;
}

static enum rfs_err take_settings(char *line,
				  struct manifest_settings *settings)
{
	enum rfs_err err = RFS_ERR_OK;

	while (line != NULL && err == RFS_ERR_OK) {
		char *value = strsep(&line, " ");
		const char *key = strsep(&value, "=");

		if (value == NULL)
			return RFS_ERR_CORRUPT;
		if (strcmp(key, "quota") == 0)
			err = take_quota(value, settings);
		if (strcmp(key, "client") == 0)
			err = take_client(value, settings);
		if (strcmp(key, "plans") == 0)
			err = take_plans(value, settings);
		if (strcmp(key, "default_window") == 0)
			err = take_default_window(value,
						  &settings->default_window);
		if (strcmp(key, "window") == 0 &&
		    sscanf(value, "%" SCNd64 ",%" SCNd64, &settings->window_ns,
			   &settings->step_ns) != 2)
			err = RFS_ERR_CORRUPT;
		if (strcmp(key, "snapshots") != 0)
			continue;
		settings->are_known = true;
		if (!take_number(value, 10, &settings->snapshot_count))
			err = RFS_ERR_CORRUPT;
	}
	return err;
}

static bool take_inventory(const char *line, struct manifest_head *head)
{
	const char *fields = strstr(line, " follows=");

	if (fields == NULL)
		return !head->is_compact;
	return sscanf(fields,
		      " follows=%" SCNx64 " inventory=%" SCNu64 ",%" SCNu64
		      ",%" SCNx64 " tree=%" SCNx64 " names=%" SCNu64
		      " data=%" SCNu64 " unsaved=%" SCNu64,
		      &head->follows_crc64, &head->inventory.at,
		      &head->inventory.bytes, &head->inventory.crc64,
		      &head->tree_crc64, &head->name_count, &head->data_bytes,
		      &head->unsaved_count) == 8;
}

static enum rfs_err take_head(const char *first, char *second,
			      struct manifest_head *head)
{
	char cluster[4 * RAFTFS_CLUSTER_MAX];
	size_t bytes;
	int version;

	memset(head, 0, sizeof(*head));
	if (first == NULL || second == NULL ||
	    sscanf(first, MANIFEST_START "%d", &version) != 1)
		return RFS_ERR_CORRUPT;
	if (version > COMPACT_VERSION)
		return RFS_ERR_VERSION;
	head->is_compact = version == COMPACT_VERSION;
	if (sscanf(second,
		   "#cluster=%255s index=%" SCNu64 " time=%" SCNd64
		   " since=%" SCNu64,
		   cluster, &head->index, &head->ts_ns, &head->since) != 4 ||
	    !unescape(cluster, &bytes) || bytes >= sizeof(head->cluster))
		return RFS_ERR_CORRUPT;
	memcpy(head->cluster, cluster, bytes + 1);
	const char *stamp = strstr(second, " stamp=");

	head->stamp_ns = head->ts_ns;
	if (stamp && sscanf(stamp, " stamp=%" SCNd64, &head->stamp_ns) != 1)
		return RFS_ERR_CORRUPT;
	if (!take_inventory(second, head))
		return RFS_ERR_CORRUPT;
	return take_settings(second, &head->settings);
}

bool manifest_add(void *manifest, struct manifest_entry *entry)
{
	struct manifest *to = manifest;

	if (to->count == to->room) {
		to->room = to->room * 2 + 1024;
		to->entries =
			reallocarray(to->entries, to->room, sizeof(*entry));
		CHECK(to->entries != NULL);
	}
	to->entries[to->count++] = *entry;
	memset(entry, 0, sizeof(*entry));
	return true;
}

/* The caller frees it. NULL: no whole line of text follows. */
static char *read_line(FILE *in)
{
	char *line = NULL;
	size_t room = 0;
	const ssize_t bytes = getline(&line, &room, in);

	if (bytes <= 0 || strchr(line, '\n') == NULL) {
		free(line);
		return NULL;
	}
	line[bytes - 1] = '\0';
	return line;
}

enum rfs_err manifest_read_name(FILE *in, bool is_root, manifest_take *take,
				void *ctx)
{
	struct manifest_entry entry = {.path = NULL};
	enum rfs_err err = RFS_ERR_CORRUPT;
	char *line = read_line(in);

	if (line != NULL && manifest_parse_line(line, &entry) &&
	    is_root == (strcmp(entry.path, ".") == 0))
		err = take(ctx, &entry) ? RFS_ERR_OK : RFS_ERR_CLOSED;
	manifest_entry_free(&entry);
	free(line);
	return err;
}

static enum rfs_err read_names(FILE *in, manifest_take *take, void *ctx)
{
	enum rfs_err err = manifest_read_name(in, true, take, ctx);

	while (err == RFS_ERR_OK && ungetc(getc(in), in) != EOF)
		err = manifest_read_name(in, false, take, ctx);
	return ferror(in) ? RFS_ERR_CORRUPT : err;
}

enum rfs_err manifest_read(FILE *in, struct manifest *manifest,
			   manifest_take *take, void *ctx)
{
	char *first = read_line(in);
	char *second = read_line(in);

	memset(manifest, 0, sizeof(*manifest));
	enum rfs_err err = take_head(first, second, &manifest->head);

	free(first);
	free(second);
	if (err == RFS_ERR_OK && take != NULL)
		err = read_names(in, take, ctx);
	if (err != RFS_ERR_OK)
		manifest_free(manifest);
	return err;
}

bool manifest_follows(const struct manifest_head *head,
		      const struct manifest_head *base)
{
	return head->since != 0 && head->since == base->index &&
	       strcmp(head->cluster, base->cluster) == 0 &&
	       head->is_compact == base->is_compact &&
	       (head->follows_crc64 == 0 ||
		head->follows_crc64 == base->file_crc64);
}

void manifest_entry_free(struct manifest_entry *entry)
{
	free(entry->path);
	free(entry->target);
	for (size_t i = 0; i < entry->xattr_count; i++) {
		free(entry->xattrs[i].name);
		free(entry->xattrs[i].value);
	}
	free(entry->xattrs);
	memset(entry, 0, sizeof(*entry));
}

void manifest_free(struct manifest *manifest)
{
	for (size_t i = 0; i < manifest->count; i++)
		manifest_entry_free(&manifest->entries[i]);
	free(manifest->entries);
	free(manifest->head.settings.quotas);
	free(manifest->head.settings.clients);
	memset(manifest, 0, sizeof(*manifest));
}
