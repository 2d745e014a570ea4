/* Chooses between patient and brief reads. */
#include "client/tree/patience.h"

#include <stdatomic.h>

#include "client/lib/view.h"
#include "common/os/clock.h"
#include "common/units.h"

/* Patience returns after so long without a failure, so that a later restart of
 * a node costs no file. */
#define BRIEF_NS (300 * NS_PER_SEC)

static _Atomic int64_t brief_until_raw_ns;

enum rfs_err patience_read(struct raftfs *fs, uint64_t ino, uint64_t offset,
			   void *data, size_t bytes, size_t *got)
{
	const bool is_brief = clock_raw_ns() < brief_until_raw_ns;
	const enum rfs_err err = (is_brief ? view_read_briefly : raftfs_read)(
		fs, ino, offset, data, bytes, got);

	if (patience_has_run_out(err) || (is_brief && err == RFS_ERR_IO))
		brief_until_raw_ns = clock_raw_ns() + BRIEF_NS;
	return err;
}
