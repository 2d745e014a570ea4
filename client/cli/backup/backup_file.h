/* The bytes of a backup: written so that an unfinished one is never taken for a
 * whole one, read with a proof that none was changed.
 *
 * A backup is a tar archive. Its last 2048 bytes are the member "raftfs-end",
 * one block that says where the manifest begins and what CRC-64 all bytes
 * before this member have, and the two blocks of zeros that end a tar archive.
 * So the manifest of a large archive is found without reading the rest.
 * Readers turn to the copies of backup_index.h where this end is damaged.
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

/* "raftfs: FILE: NAME: WHAT" on stderr. */
void backup_say(const char *file, const char *name, const char *what);

/* --- writing --- */

struct backup_out;

/* "-" is stdout. A regular file must not exist, nor be written by another
 * backup. It is made as PATH.unfinished, which a signal or an error removes. A
 * pipe or a tape is written as it is, unless another user could have put it
 * there. NULL: said. */
struct backup_out *backup_out_new(const char *path);

/* False: it failed now or before; said once. */
bool backup_out_write(struct backup_out *out, const void *data, size_t bytes);

/* It has failed because the disk or a quota is full. */
bool backup_out_lacks_room(const struct backup_out *out);

/* Of all that was written so far. */
uint64_t backup_out_bytes(const struct backup_out *out);
uint64_t backup_out_crc64(struct backup_out *out);

/* Take back all after the first `bytes`, which had this CRC. False: a pipe or a
 * tape cannot do that, or it failed (said). */
bool backup_out_rewind(struct backup_out *out, uint64_t bytes, uint64_t crc64);

/* The bytes from here to the next seal are the spare. The index file gets them
 * too, unless the backup is a stream. */
void backup_out_begin_spare(struct backup_out *out);
bool backup_out_seal_spare(struct backup_out *out, struct backup_end end);
bool backup_out_seal_index_file(struct backup_out *out, struct backup_end end);

/* The bytes that the archive and its index file need on a disk. */
uint64_t backup_out_disk_bytes(const struct backup_out *out);

/* Make it durable and give it its name. False: said, and nothing is left. */
bool backup_out_finish(struct backup_out *out);

/* Remove what was written, unless it was finished; free. NULL is fine. */
void backup_out_free(struct backup_out *out);

/* --- reading --- */

struct backup_in;

/* An index file stands for an archive that is missing. NULL: it cannot be read,
 * or no copy of its end is left; said. */
struct backup_in *backup_in_open(const char *path);
/* The same without an index, for the contents that a later manifest lists. The
 * file must begin as a backup, or be empty. Says nothing. */
struct backup_in *backup_in_open_bare(const char *path);
void backup_in_close(struct backup_in *in);

/* Is this a backup whose end has that CRC? Says nothing. */
bool backup_in_has_crc64(const char *path, uint64_t crc64);

const struct backup_end *backup_in_end(const struct backup_in *in);
const char *backup_in_path(const struct backup_in *in);

/* Some bytes from this offset on, valid until the next call; 0 at the end, -1
 * after a fault (said). */
ssize_t backup_in_read(struct backup_in *in, uint64_t offset,
		       const void **data);

/* Exactly these bytes. False: they cannot be read. */
bool backup_in_copy(struct backup_in *in, uint64_t offset, void *data,
		    size_t bytes);

enum backup_copy {
	BACKUP_COPY_MAIN,
	BACKUP_COPY_BESIDE,
	BACKUP_COPY_SPARE,
	BACKUP_COPY_MENDED, /* the main one, after backup_in_mend() */
	BACKUP_COPIES,
};

/* A stream of these bytes of the index, which does not disturb other reads. The
 * offset is that of the main copy. Ask for another copy only if the main one
 * has failed. NULL: there is no such copy. */
FILE *backup_in_stream(struct backup_in *in, enum backup_copy copy,
		       uint64_t offset, uint64_t bytes);

/* The CRC of these bytes of the main copy differs from the right one in the
 * bits of `difference`. True: one wrong bit explains that, and is corrected in
 * the next stream of the mended copy. Earlier releases wrote no other copy. */
bool backup_in_mend(struct backup_in *in, uint64_t offset, uint64_t bytes,
		    uint64_t difference);

/* The damage to the archive's end or index that has shown so far, or NULL. */
const char *backup_in_damage(const struct backup_in *in);

/* Readers note that damage has cost a file. */
void backup_in_note_loss(struct backup_in *in);
bool backup_in_has_loss(const struct backup_in *in);

/* Reads the index file. One that is absent is not damaged. */
bool backup_in_has_bad_index_file(const struct backup_in *in);

/* backup_in_is_sound() will follow, so reads also sum what they skip. Those
 * bytes count as the progress of transfer, which may be NULL. */
struct transfer;
void backup_in_sum_all(struct backup_in *in, struct transfer *transfer);

/* Is every byte as it was written? Reads what has not been read in order. */
bool backup_in_is_sound(struct backup_in *in);

#endif
