/* Writes and reads the bytes of a backup file. An unfinished backup is never
 * mistaken for a whole one, and a checksum detects changed bytes.
 *
 * A backup is a tar archive. Its last 2048 bytes are the member "raftfs-end"
 * and the two blocks of zeros that end a tar archive. That member gives the
 * offset of the manifest (the list of files), and the CRC-64 of all earlier
 * bytes. So the manifest of a large archive is found without reading the rest.
 * If this end is damaged, readers use the other copies of the metadata
 * (backup_index.h).
 *
 * The functions say on stderr what failed.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_FILE_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>

#include "client/cli/backup/backup_index.h"

/* Prints "raftfs: FILE: NAME: WHAT" on stderr. */
void backup_say(const char *file, const char *name, const char *what);

/* --- writing --- */

struct backup_out;

/* Opens the output; "-" is stdout. A regular file must not exist yet, and no
 * other backup may be writing it. It is written as PATH.unfinished, which a
 * signal or an error removes. An existing pipe or tape is written directly,
 * unless another user could have put it there. Returns NULL on failure. */
struct backup_out *backup_out_new(const char *path);

/* Returns false if this write or an earlier one failed. Only the first failure
 * is printed. */
bool backup_out_write(struct backup_out *out, const void *data, size_t bytes);

/* Returns true if writing failed because the disk or a quota is full. */
bool backup_out_lacks_room(const struct backup_out *out);

/* The size and the CRC of all that was written so far. */
uint64_t backup_out_bytes(const struct backup_out *out);
uint64_t backup_out_crc64(struct backup_out *out);

/* Discards all output after the first `bytes` bytes, whose CRC is crc64.
 * Returns false if the output is a pipe or a tape, or after printing an
 * error. */
bool backup_out_rewind(struct backup_out *out, uint64_t bytes, uint64_t crc64);

/* The spare is a second copy of the backup's index (its metadata) inside the
 * archive. It consists of the bytes written between backup_out_begin_spare()
 * and backup_out_seal_spare(). Those bytes also go to a separate index file,
 * unless the output is a pipe or a tape. */
void backup_out_begin_spare(struct backup_out *out);
bool backup_out_seal_spare(struct backup_out *out, struct backup_end end);
bool backup_out_seal_index_file(struct backup_out *out, struct backup_end end);

/* The bytes that the archive and its index file need on a disk. */
uint64_t backup_out_disk_bytes(const struct backup_out *out);

/* Syncs the backup and gives it its final name. On failure it removes the
 * output and returns false. */
bool backup_out_finish(struct backup_out *out);

/* Frees `out`, which may be NULL. Removes the output unless it was finished. */
void backup_out_free(struct backup_out *out);

/* --- reading --- */

struct backup_in;

/* Reads those operands of a command that are streams (backup_stream.h), so that
 * backup_in_open() can open them. Returns false unless each stream is a whole
 * backup. */
bool backup_in_take_streams(char *const *operands, size_t count);

/* Opens a backup. If the archive is missing, opens its index file, a separate
 * copy of the metadata. Returns NULL if the backup cannot be read, or if no
 * copy of its end record (struct backup_end) is left. */
struct backup_in *backup_in_open(const char *path);
/* Opens a backup without reading its metadata. Use it when a later backup
 * refers to file contents in this one by their offsets. The file must begin
 * like a backup, or be empty. Prints no error. */
struct backup_in *backup_in_open_bare(const char *path);
void backup_in_close(struct backup_in *in);

/* Returns true if path is a backup whose end record has this CRC. Prints no
 * error. */
bool backup_in_has_crc64(const char *path, uint64_t crc64);

const struct backup_end *backup_in_end(const struct backup_in *in);
const char *backup_in_path(const struct backup_in *in);

/* Points *data to some bytes from this offset on, valid until the next call.
 * Returns their number, 0 at the end, or -1 after an error. */
ssize_t backup_in_read(struct backup_in *in, uint64_t offset,
		       const void **data);

/* Copies exactly `bytes` bytes from this offset. Returns false if they cannot
 * be read. */
bool backup_in_copy(struct backup_in *in, uint64_t offset, void *data,
		    size_t bytes);

enum backup_copy {
	BACKUP_COPY_MAIN,
	BACKUP_COPY_BESIDE,
	BACKUP_COPY_SPARE,
	/* The main copy of the backup's index (its metadata), after
	 * backup_in_mend() has corrected one wrong bit in it. */
	BACKUP_COPY_MENDED,
	BACKUP_COPIES,
};

/* Opens a stream on a byte range of one copy of the backup's index (its
 * metadata). The stream does not disturb other reads. `offset` is always the
 * range's offset in the main copy. Ask for another copy only if the main one
 * has failed. Returns NULL if there is no such copy. */
FILE *backup_in_stream(struct backup_in *in, enum backup_copy copy,
		       uint64_t offset, uint64_t bytes);

/* Tries to correct one wrong bit in a range of the main copy of the index.
 * `difference` is the XOR of the range's actual and expected CRC. Returns true
 * if one wrong bit explains the difference; the next stream of
 * BACKUP_COPY_MENDED then has the correction. This is for backups of earlier
 * releases, which have no other copy. */
bool backup_in_mend(struct backup_in *in, uint64_t offset, uint64_t bytes,
		    uint64_t difference);

/* Describes the damage found so far in the archive's end record or index; NULL
 * if there is none. */
const char *backup_in_damage(const struct backup_in *in);

/* Records that a file was lost because of damage in this backup. */
void backup_in_note_loss(struct backup_in *in);
bool backup_in_has_loss(const struct backup_in *in);

/* Reads the separate index file beside the archive, and returns true if it is
 * damaged. A missing index file is not damage. */
bool backup_in_has_bad_index_file(const struct backup_in *in);

/* Makes later reads compute the archive's CRC on their way, also over the bytes
 * that they skip. Call it if backup_in_is_sound() will be called later. The
 * skipped bytes count as progress in `transfer`, which may be NULL. */
struct transfer;
void backup_in_sum_all(struct backup_in *in, struct transfer *transfer);

/* Returns true if the CRC of the whole archive is right. It first reads the
 * bytes that earlier reads have not added to the CRC. */
bool backup_in_is_sound(struct backup_in *in);

#endif
