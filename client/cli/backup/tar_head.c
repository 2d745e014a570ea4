/* Encodes a ustar header, and pax records for the values that do not fit it. */
#include "client/cli/backup/tar_head.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>

#include "common/units.h"
#include "storaged/core/auth/acl.h"

/* A tar without these extensions unpacks the raw members under such names. */
#define RECORDS_NAME "tree/PaxHeader"
#define SPARSE_NAME  "tree/GNUSparseFile.%" PRIu64

struct ustar {
	char name[100];
	char mode[8];
	char uid[8];
	char gid[8];
	char size[12];
	char mtime[12];
	char checksum[8];
	char type;
	char link[100];
	char magic[8];
	char user[32];
	char group[32];
	char major[8];
	char minor[8];
	char prefix[155];
	char unused[12];
};
_Static_assert(sizeof(struct ustar) == TAR_BLOCK_BYTES, "one block");

struct head {
	struct ustar ustar;
	FILE *records;
	bool is_binary; /* hdrcharset is among the records */
};

/* --- fields and records --- */

/* False: the value needs a record, and the field is 0. */
static bool set_octal(char *field, size_t bytes, uint64_t value)
{
	const bool fits = value >> (3 * (bytes - 1)) == 0;

	snprintf(field, bytes, "%0*" PRIo64, (int)bytes - 1, fits ? value : 0);
	return fits;
}

static void checksum_of(const char *block, char field[8])
{
	const size_t at = offsetof(struct ustar, checksum);
	unsigned int sum = 0;

	for (size_t i = 0; i < TAR_BLOCK_BYTES; i++)
		sum += i >= at && i < at + 8 ? ' ' : (uint8_t)block[i];
	snprintf(field, 8, "%06o", sum);
	field[7] = ' ';
}

bool tar_head_is_sound(const char block[TAR_BLOCK_BYTES])
{
	char field[8];

	checksum_of(block, field);
	return memcmp(field, block + offsetof(struct ustar, checksum),
		      sizeof(field)) == 0;
}

uint64_t tar_head_mtime(const char block[TAR_BLOCK_BYTES])
{
	struct ustar ustar;

	memcpy(&ustar, block, sizeof(ustar));
	ustar.mtime[sizeof(ustar.mtime) - 1] = '\0';
	return strtoull(ustar.mtime, NULL, 8);
}

static void put_ustar(FILE *out, struct ustar *ustar)
{
	char field[8];

	memcpy(ustar->magic, "ustar\00000", sizeof(ustar->magic));
	checksum_of((const char *)ustar, field);
	memcpy(ustar->checksum, field, sizeof(field));
	fwrite(ustar, sizeof(*ustar), 1, out);
}

static void put_padded(FILE *out, const char *text, size_t bytes)
{
	static const char zeros[TAR_BLOCK_BYTES];

	fwrite(text, 1, bytes, out);
	fwrite(zeros, 1, tar_padding(bytes), out);
}

/* "LENGTH KEY=VALUE\n"; the length counts its own digits. */
static void add_record(struct head *head, const char *key, const void *value,
		       size_t bytes)
{
	const size_t rest = strlen(key) + bytes + 3;
	size_t digits = 1;

	for (size_t limit = 10; rest + digits >= limit; limit *= 10)
		digits++;
	fprintf(head->records, "%zu %s=", rest + digits, key);
	fwrite(value, 1, bytes, head->records);
	putc('\n', head->records);
}

static void add_number(struct head *head, const char *key, uint64_t value)
{
	char text[24];

	snprintf(text, sizeof(text), "%" PRIu64, value);
	add_record(head, key, text, strlen(text));
}

/* --- names --- */

/* A record is UTF-8 unless it is declared to be bytes. */
static void add_name(struct head *head, const char *key, const char *name)
{
	for (const char *at = name; *at != '\0' && !head->is_binary; at++) {
		head->is_binary = (uint8_t)*at >= 0x80;
		if (head->is_binary)
			add_record(head, "hdrcharset", "BINARY", 6);
	}
	add_record(head, key, name, strlen(name));
}

static void set_name(struct head *head, const char *name)
{
	struct ustar *ustar = &head->ustar;
	const size_t bytes = strlen(name), room = sizeof(ustar->name);

	if (bytes > room) {
		const char *slash = strchr(name + bytes - room - 1, '/');

		if (slash != NULL && slash[1] != '\0' &&
		    (size_t)(slash - name) <= sizeof(ustar->prefix)) {
			memcpy(ustar->prefix, name, (size_t)(slash - name));
			name = slash + 1;
		} else {
			add_name(head, "path", name);
		}
	}
	memcpy(ustar->name, name, strnlen(name, room));
}

static void set_link(struct head *head, const char *target)
{
	const size_t room = sizeof(head->ustar.link);

	memcpy(head->ustar.link, target, strnlen(target, room));
	if (strlen(target) > room)
		add_name(head, "linkpath", target);
}

/* --- attributes --- */

static char type_of(uint32_t mode)
{
	switch (mode & S_IFMT) {
	case S_IFLNK:
		return '2';
	case S_IFCHR:
		return '3';
	case S_IFBLK:
		return '4';
	case S_IFDIR:
		return '5';
	case S_IFIFO:
		return '6';
	default:
		return '0';
	}
}

static void set_mtime(struct head *head, int64_t mtime_ns)
{
	const bool early = mtime_ns < 0;
	const uint64_t ns = early ? -(uint64_t)mtime_ns : (uint64_t)mtime_ns;
	const uint64_t seconds = ns / NS_PER_SEC, rest_ns = ns % NS_PER_SEC;
	char text[32];

	if (set_octal(head->ustar.mtime, sizeof(head->ustar.mtime),
		      early ? UINT64_MAX : seconds) &&
	    rest_ns == 0)
		return;
	snprintf(text, sizeof(text), "%s%" PRIu64 ".%09" PRIu64,
		 early ? "-" : "", seconds, rest_ns);
	add_record(head, "mtime", text, strlen(text));
}

static void set_attr(struct head *head, const struct raftfs_attr *attr,
		     uint64_t stored_bytes)
{
	struct ustar *ustar = &head->ustar;

	ustar->type = type_of(attr->mode);
	set_octal(ustar->mode, sizeof(ustar->mode), attr->mode & 07777);
	if (!set_octal(ustar->uid, sizeof(ustar->uid), attr->uid))
		add_number(head, "uid", attr->uid);
	if (!set_octal(ustar->gid, sizeof(ustar->gid), attr->gid))
		add_number(head, "gid", attr->gid);
	if (!set_octal(ustar->size, sizeof(ustar->size), stored_bytes))
		add_number(head, "size", stored_bytes);
	/* Linux has 12 and 20 bits for them. */
	set_octal(ustar->major, sizeof(ustar->major), major(attr->rdev));
	set_octal(ustar->minor, sizeof(ustar->minor), minor(attr->rdev));
	set_mtime(head, attr->mtime_ns);
}

static const char *tag_name(uint16_t tag)
{
	if (tag & (ACL_OWNER | ACL_USER))
		return "user";
	if (tag & (ACL_OWNING_GROUP | ACL_GROUP))
		return "group";
	return tag == ACL_MASK ? "mask" : "other";
}

/* As acl_from_text(3) reads it, with numbers for users and groups. */
static void add_acl(struct head *head, const char *key,
		    const struct manifest_xattr *xattr)
{
	char text[ACL_ENTRIES_MAX * sizeof("group:4294967295:rwx,")];
	struct acl acl;
	size_t at = 0;

	if (acl_decode((struct bytes){xattr->value, xattr->bytes}, &acl) !=
	    RFS_ERR_OK)
		return;
	for (uint32_t i = 0; i < acl.count; i++) {
		const struct acl_entry *entry = &acl.entries[i];
		char id[12] = "";

		if (entry->tag & (ACL_USER | ACL_GROUP))
			snprintf(id, sizeof(id), "%" PRIu32, entry->id);
		at += (size_t)snprintf(text + at, sizeof(text) - at,
				       "%s:%s:%c%c%c,", tag_name(entry->tag),
				       id, entry->perm & 4 ? 'r' : '-',
				       entry->perm & 2 ? 'w' : '-',
				       entry->perm & 1 ? 'x' : '-');
	}
	if (at > 0)
		add_record(head, key, text, at - 1);
}

/* No local file system takes a name outside of these. Many very short names
 * would also exceed the 1 MiB of records that libarchive reads. */
static bool has_name_space(const char *name)
{
	static const char *const spaces[] = {"user.", "trusted.", "security.",
					     "system."};

	for (size_t i = 0; i < sizeof(spaces) / sizeof(spaces[0]); i++)
		if (strncmp(name, spaces[i], strlen(spaces[i])) == 0)
			return true;
	return false;
}

/* A key ends at '='. GNU tar decodes "%3D" and "%25", and no other escape. */
static void add_xattr(struct head *head, const struct manifest_xattr *xattr)
{
	char key[sizeof("SCHILY.xattr.") + 3 * INODE_XATTR_NAME_MAX];
	char *to = stpcpy(key, "SCHILY.xattr.");

	if (!has_name_space(xattr->name) ||
	    strlen(xattr->name) > INODE_XATTR_NAME_MAX)
		return;
	for (const char *at = xattr->name; *at != '\0'; at++) {
		if (*at == '=')
			to = stpcpy(to, "%3D");
		else if (strncmp(at, "%3D", 3) == 0 ||
			 strncmp(at, "%25", 3) == 0)
			to = stpcpy(to, "%25");
		else
			*to++ = *at;
	}
	*to = '\0';
	add_record(head, key, xattr->value, xattr->bytes);
	if (strcmp(xattr->name, ACL_ACCESS_NAME) == 0)
		add_acl(head, "SCHILY.acl.access", xattr);
	if (strcmp(xattr->name, ACL_DEFAULT_NAME) == 0)
		add_acl(head, "SCHILY.acl.default", xattr);
}

/* --- holes --- */

/* The map is the beginning of the member's data. An empty stretch at the end
 * gives the file its size. Returns the bytes of the stretches. */
static uint64_t put_map(FILE *out, const struct tar_member *member)
{
	const uint64_t size = member->entry->attr.size;
	const size_t count = member->stretch_count;
	const bool ends_in_hole =
		count == 0 || member->stretches[count - 1].end < size;
	uint64_t data_bytes = 0;

	fprintf(out, "%zu\n", count + ends_in_hole);
	for (size_t i = 0; i < count; i++) {
		const struct raftfs_stretch *stretch = &member->stretches[i];

		fprintf(out, "%" PRIu64 "\n%" PRIu64 "\n", stretch->start,
			stretch->end - stretch->start);
		data_bytes += stretch->end - stretch->start;
	}
	if (ends_in_hole)
		fprintf(out, "%" PRIu64 "\n0\n", size);
	return data_bytes;
}

static void set_sparse_name(struct head *head, const struct tar_member *member)
{
	snprintf(head->ustar.name, sizeof(head->ustar.name), SPARSE_NAME,
		 member->entry->attr.ino);
	add_number(head, "GNU.sparse.major", 1);
	add_number(head, "GNU.sparse.minor", 0);
	add_name(head, "GNU.sparse.name", member->name);
	add_number(head, "GNU.sparse.realsize", member->entry->attr.size);
}

/* --- a member --- */

struct text {
	FILE *out;
	char *data;
	size_t bytes;
};

static bool text_open(struct text *text)
{
	text->out = open_memstream(&text->data, &text->bytes);
	return text->out != NULL;
}

/* False: memory ran out. data is to be freed in either case. */
static bool text_close(struct text *text)
{
	if (text->out == NULL)
		return true;
	const bool ok = !ferror(text->out);

	return fclose(text->out) == 0 && ok;
}

static void describe(struct head *head, const struct tar_member *member,
		     uint64_t stored_bytes)
{
	const struct manifest_entry *entry = member->entry;

	if (member->stretches != NULL)
		set_sparse_name(head, member);
	else
		set_name(head, member->name);
	set_attr(head, &entry->attr, stored_bytes);
	if (member->link != NULL) {
		head->ustar.type = '1';
		set_link(head, member->link);
	} else if (entry->target != NULL) {
		set_link(head, entry->target);
	}
	for (size_t i = 0; i < entry->xattr_count; i++)
		add_xattr(head, &entry->xattrs[i]);
}

static void put_records(FILE *out, const struct text *records)
{
	const struct raftfs_attr attr = {.mode = S_IFREG | 0600};
	struct head head = {.ustar = {.name = RECORDS_NAME}};

	set_attr(&head, &attr, records->bytes);
	head.ustar.type = 'x';
	put_ustar(out, &head.ustar);
	put_padded(out, records->data, records->bytes);
}

char *tar_head_format(const struct tar_member *member, size_t *bytes)
{
	const struct raftfs_attr *attr = &member->entry->attr;
	struct text map = {0}, records = {0}, all = {0};
	struct head head = {.is_binary = false};
	uint64_t stored_bytes =
		S_ISREG(attr->mode) && member->link == NULL ? attr->size : 0;
	bool ok = member->stretches == NULL || text_open(&map);

	if (map.out != NULL)
		stored_bytes = put_map(map.out, member);
	ok = text_close(&map) && ok && text_open(&records);
	head.records = records.out;
	if (ok)
		describe(&head, member,
			 stored_bytes + map.bytes + tar_padding(map.bytes));
	ok = text_close(&records) && ok && text_open(&all);
	if (ok && records.bytes > 0)
		put_records(all.out, &records);
	if (ok)
		put_ustar(all.out, &head.ustar);
	if (ok && map.bytes > 0)
		put_padded(all.out, map.data, map.bytes);
	ok = text_close(&all) && ok;
	free(map.data);
	free(records.data);
	if (!ok) {
		free(all.data);
		return NULL;
	}
	*bytes = all.bytes;
	return all.data;
}
