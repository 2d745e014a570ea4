/* Words in the reasons why two nodes refuse each other. raftfs(1) derives fault
 * codes from them, also for daemons of other versions: they must not change. */
#ifndef RAFTFS_PROTO_REFUSALS_H
#define RAFTFS_PROTO_REFUSALS_H

#define REFUSALS_OTHER_VERSION "it speaks another version of the protocol"
#define REFUSALS_LOST_LOG      "has lost its log"

#endif
