/* Fills the gaps of a pack by first fit, and clears the rest of them. */
#include "storaged/store/packtrim.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/os/sectors.h"
#include "storaged/store/disk.h"
#include "storaged/store/packrecord.h"

#define PAGE_BYTES    4096u
#define SMALL_CLASSES (PAGE_BYTES / PACKRECORD_ALIGN)
#define SIZE_CLASSES  (SMALL_CLASSES + PACKRECORD_DATA_MAX / PAGE_BYTES + 1)

/* Gap i lies before record i. */
struct gap {
	uint32_t offset, bytes;
};

static uint32_t size_class(uint32_t bytes)
{
	return bytes < PAGE_BYTES ? bytes / PACKRECORD_ALIGN
				  : SMALL_CLASSES + bytes / PAGE_BYTES;
}

/* A record stays if it is damaged, or if the gap is a hole on a full disk. */
static void copy_into(int fd, struct pack_place *place, struct gap *gap)
{
	const uint32_t bytes = (uint32_t)packrecord_bytes(place->bytes);
	uint8_t *image = malloc(bytes);

	if (image && disk_read(fd, image, bytes, place->offset) == RFS_ERR_OK &&
	    packrecord_is_sound(image, place->id, place->bytes) &&
	    disk_write(fd, image, bytes, gap->offset) == RFS_ERR_OK) {
		place->offset = gap->offset;
		gap->offset += bytes;
		gap->bytes -= bytes;
	}
	free(image);
}

static void fill_gaps(int fd, struct pack_place *places, struct gap *gaps,
		      uint32_t count)
{
	uint32_t first_fit[SIZE_CLASSES] = {0};

	for (uint32_t i = count; i-- > 0;) {
		const uint32_t bytes =
			(uint32_t)packrecord_bytes(places[i].bytes);
		const uint32_t offset = places[i].offset;
		uint32_t *at = &first_fit[size_class(bytes)];

		while (*at <= i && gaps[*at].bytes < bytes)
			(*at)++;
		if (*at > i)
			continue;
		copy_into(fd, &places[i], &gaps[*at]);
		*at += places[i].offset == offset;
	}
}

/* Small gaps are cleared too. A scan of the pack could take the rest of a dead
 * record's data for a head. */
static enum rfs_err clear_gap(int fd, struct gap gap)
{
	static const uint8_t zeros[PAGE_BYTES];
	enum rfs_err err = RFS_ERR_OK;

	if (gap.bytes == 0 ||
	    fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
		      gap.offset, gap.bytes) == 0)
		return RFS_ERR_OK;
	for (uint32_t at = 0; !err && at < gap.bytes; at += PAGE_BYTES)
		err = disk_write(fd, zeros, MIN(gap.bytes - at, PAGE_BYTES),
				 gap.offset + at);
	return err;
}

enum rfs_err packtrim_run(int fd, struct pack_place *places, uint32_t count,
			  bool may_copy)
{
	struct gap *gaps = calloc(count + 1, sizeof(*gaps));
	enum rfs_err err = RFS_ERR_OK;
	uint32_t end = 0;

	if (!gaps)
		return RFS_ERR_NOMEM;
	for (uint32_t i = 0; i < count; i++) {
		if (places[i].offset < end)
			err = RFS_ERR_IO;
		gaps[i] = (struct gap){end, places[i].offset - end};
		end = places[i].offset +
		      (uint32_t)packrecord_bytes(places[i].bytes);
	}
	if (!err && sectors_ftruncate(fd, end) != 0)
		err = rfs_err_from_errno(errno);
	if (!err && may_copy)
		fill_gaps(fd, places, gaps, count);
	for (uint32_t i = 0; !err && i < count; i++)
		err = clear_gap(fd, gaps[i]);
	if (!err && fdatasync(fd) != 0)
		err = rfs_err_from_errno(errno);
	free(gaps);
	return err;
}
