/* Hashes the host, the path, the inode and its time of birth. The last two are
 * equal in an image of the disk. Device numbers may change at a reboot. */
#include "storaged/bucket/host_id.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/bytes.h"
#include "storaged/disk/hash.h"

#define HOST_ID_BYTES 32u

static void put_host(struct writer *w, const char *host_file)
{
	uint8_t id[HOST_ID_BYTES] = {0};
	FILE *in = fopen(host_file, "re");

	if (in != NULL) {
		(void)!fread(id, 1, sizeof(id), in);
		fclose(in);
	}
	writer_put(w, id, sizeof(id));
}

static void put_directory(struct writer *w, const char *data_dir)
{
	char path[PATH_MAX];
	struct statx st;

	if (realpath(data_dir, path) == NULL ||
	    statx(AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &st) != 0)
		return;
	writer_u64le(w, st.stx_ino);
	if (st.stx_mask & STATX_BTIME) {
		writer_u64le(w, (uint64_t)st.stx_btime.tv_sec);
		writer_u32le(w, st.stx_btime.tv_nsec);
	}
	writer_put(w, path, strlen(path));
}

uint64_t host_id_of(const char *data_dir, const char *host_file)
{
	uint8_t facts[HOST_ID_BYTES + 20 + PATH_MAX], sha256[HASH_BYTES];
	struct writer w;
	struct reader r;

	writer_init(&w, facts, sizeof(facts));
	put_host(&w, host_file);
	put_directory(&w, data_dir);
	hash_bytes(facts, writer_bytes(&w), sha256);
	reader_init(&r, sha256, sizeof(sha256));
	return reader_u64le(&r) | 1;
}
