/* The rows of `raftfs clock tree`. Nothing travels up the tiers for it: on each
 * question this host asks every node and relay of its configuration for its own
 * row and for those of its followers.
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

/* Holds the question that `server` is answering. Questions that come during a
 * survey share its result. Errors: BUSY if too many questions wait; NOMEM. */
RFS_MUST_USE enum rfs_err survey_begin(struct survey *survey,
				       struct control_server *server);

/* The callback `listed` of sources.h; frees body. */
void survey_take(struct survey *survey, uint32_t id,
		 DistributedFs__TierBody *body);

/* Answers with what is known by now. Call it before sources_configure(). */
void survey_end(struct survey *survey);

#endif
