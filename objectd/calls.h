/* The sandbox of raftfs-objectd. */
#ifndef RAFTFS_OBJECTD_CALLS_H
#define RAFTFS_OBJECTD_CALLS_H

/* After its threads have started. */
void calls_confine_objectd(void);

#endif
