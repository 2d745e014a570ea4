/* The sandbox of raftfs-objectd. */
#ifndef RAFTFS_SERVICES_OBJECTD_CALLS_H
#define RAFTFS_SERVICES_OBJECTD_CALLS_H

/* Restricts the system calls. Call it after the threads have started. */
void calls_confine_objectd(void);

/* These two restrict which files the process may open; call them before threads
 * start. run_dir is the directory of objectd's socket, or NULL if objectd has
 * no socket there. */
void calls_confine_objectd_files(const char *run_dir);
void calls_confine_secrets_reader(void);

#endif
