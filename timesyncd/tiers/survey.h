/* Collects the rows of `raftfs clock tree`. Hosts do not report these rows
 * regularly. Instead, for each such command, this host asks every node and
 * relay of its configuration for its own row and for the rows of its followers.
 */
#ifndef RAFTFS_TIMESYNCD_TIERS_SURVEY_H
#define RAFTFS_TIMESYNCD_TIERS_SURVEY_H

#include "proto/control_server.h"
#include "timesyncd/tiers/sources.h"

#define SURVEY_HOSTS_MAX     8192u
#define SURVEY_QUESTIONS_MAX 16u

struct survey;

/* Returns NULL if out of memory. `sources` is borrowed for the object's
 * life. */
struct survey *survey_new(struct sources *sources);
void survey_free(struct survey *survey);

/* Begins to collect the rows for the control request that `server` is handling,
 * and answers that request later. Requests that come during a survey share its
 * result. Errors: BUSY if too many requests wait; NOMEM. */
RFS_MUST_USE enum rfs_err survey_begin(struct survey *survey,
				       struct control_server *server);

/* Takes one page of rows from the source `id`, or NULL if the source did not
 * answer. Frees `body`. */
void survey_take(struct survey *survey, uint32_t id,
		 DistributedFs__TierBody *body);

/* Ends the survey, and answers the waiting requests with the rows collected so
 * far. Call it before sources_configure(). */
void survey_end(struct survey *survey);

#endif
