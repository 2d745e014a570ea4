/* The sandbox of raftfs-objectd. */
#ifndef RAFTFS_SERVICES_OBJECTD_CALLS_H
#define RAFTFS_SERVICES_OBJECTD_CALLS_H

/* After its threads have started. */
void calls_confine_objectd(void);

/* Before threads start. run_dir: for its socket; NULL: it has none. */
void calls_confine_objectd_files(const char *run_dir);
void calls_confine_secrets_reader(void);

#endif
