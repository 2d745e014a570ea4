/* Settings of the cluster that are extended attributes of its root. */
#ifndef RAFTFS_COMMON_ROOT_SETTINGS_H
#define RAFTFS_COMMON_ROOT_SETTINGS_H

#define MUTE_PREFIX	 "trusted.raftfs.mute."
#define SCHEDULES_PREFIX "trusted.raftfs.schedule."

#endif
