/* The checksum of members.conf. The file has it in a comment line. */
#ifndef RAFTFS_COMMON_CONFIG_MEMBERS_SUM_H
#define RAFTFS_COMMON_CONFIG_MEMBERS_SUM_H

/* The file's last line begins with this text. The CRC32C of all earlier lines
 * follows, in hex. */
#define MEMBERS_SUM_PREFIX "# Remove this line if you edit the file. CRC32C: "

#endif
