/* Tries each permission that raftfs needs on a probe object: for --check, and
 * for storaged before it turns the store on. */
#ifndef RAFTFS_SERVICES_OBJECTD_TRIAL_H
#define RAFTFS_SERVICES_OBJECTD_TRIAL_H

#include "common/config/config.h"
#include "services/objectd/request.h"

/* fault: the first step that failed, and why; NULL: none. Borrowed. */
typedef void trial_done(void *ctx, const char *fault);

/* Prints nothing. done is called once, from the loop. */
void trial_start(struct s3 *s3, trial_done *done, void *ctx);

/* Prints one line for each step. True: all have worked. */
bool trial_run(const struct config_objects *config);

#endif
