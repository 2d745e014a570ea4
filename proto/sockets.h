/* Names of the unix sockets in a node's run_dir.
 *
 * Every daemon D listens on <run_dir>/D.ctl for the messages of control.proto.
 * storaged also listens on SOCKETS_FILES for those of files.proto. */
#ifndef RAFTFS_PROTO_SOCKETS_H
#define RAFTFS_PROTO_SOCKETS_H

#define SOCKETS_FILES	   "files.sock"
#define SOCKETS_SUPERVISOR "supervisor.ctl"
#define SOCKETS_TIMESYNCD  "timesyncd.ctl"
#define SOCKETS_RAFTD	   "raftd.ctl"
#define SOCKETS_STORAGED   "storaged.ctl"
#define SOCKETS_OBJECTS	   "objects.sock"   /* objects.proto */
#define SOCKETS_PID_FILE   "supervisor.pid" /* locked by the supervisor */

#endif
