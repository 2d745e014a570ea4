/* Cluster settings that are stored as extended attributes of the root
 * directory. These are the prefixes of their names. */
#ifndef RAFTFS_COMMON_ROOT_SETTINGS_H
#define RAFTFS_COMMON_ROOT_SETTINGS_H

#define MUTE_PREFIX	 "trusted.raftfs.mute."
#define SCHEDULES_PREFIX "trusted.raftfs.schedule."

#endif
