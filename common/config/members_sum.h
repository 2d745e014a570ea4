/* The checksum of members.conf. It is a comment, which earlier releases ignore.
 */
#ifndef RAFTFS_COMMON_CONFIG_MEMBERS_SUM_H
#define RAFTFS_COMMON_CONFIG_MEMBERS_SUM_H

/* Begins the last line. The CRC32C of all earlier lines follows, in hex. */
#define MEMBERS_SUM_PREFIX "# Remove this line if you edit the file. CRC32C: "

#endif
