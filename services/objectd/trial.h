/* A trial tests the object store: it makes each kind of request that raftfs
 * needs, on a test object. It runs for `raftfs-objectd --check`, and for
 * storaged before that turns the object store on. */
#ifndef RAFTFS_SERVICES_OBJECTD_TRIAL_H
#define RAFTFS_SERVICES_OBJECTD_TRIAL_H

#include "proto/objects.pb-c.h"
#include "services/objectd/request.h"

#define TRIAL_DIGEST_BYTES 32u

struct trial;

/* Called when the test of the object store has ended. `fault` says which step
 * failed first, and why; it is NULL if no step failed. `report` and `fault` are
 * valid until the struct trial is freed. */
typedef void trial_done(void *ctx, DistributedFs__TrialReport *report,
			const char *fault);

/* Starts the test. When it has ended, done() is called once, from the loop.
 * Afterwards, free() the result. */
struct trial *trial_start(struct s3 *s3, trial_done *done, void *ctx);

/* A hash of the options and secrets that requests use. */
void trial_digest_settings(const struct s3 *s3,
			   uint8_t digest[TRIAL_DIGEST_BYTES]);

#endif
