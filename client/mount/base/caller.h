/* What Linux knows about the thread behind a request, and FUSE does not say.
 * Each call reads /proc. The thread must be waiting for the reply. The result
 * is false if it cannot be seen from here. */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_CALLER_H
#define RAFTFS_CLIENT_MOUNT_BASE_CALLER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* Is it in a call that makes, removes or renames a path with this last name?
 * open(2) does not count. It needs the permission to trace the thread. */
bool caller_changes_name(pid_t thread, const char *name);

/* Is it in chmod(2), chown(2), utimensat(2), setxattr(2) or the like, with a
 * path? It needs the same permission. */
bool caller_sets_by_path(pid_t thread);

/* Is it in rename(2)? It needs the same permission. */
bool caller_renames(pid_t thread);

enum caller_naming {
	CALLER_RUNS, /* Linux does not show its call */
	CALLER_NAMES_NOTHING,
	CALLER_NAMES_ONE, /* makes or removes a name */
	CALLER_RENAMES,
};

/* For a thread whose request may have ended. It does not wait. */
enum caller_naming caller_naming(pid_t thread);

/* Is it in open(2) or the like? The same permission again. False also for a
 * program of another architecture, whose calls have other numbers. */
bool caller_opens(pid_t thread);

/* The length of the write(2), writev(2) or the like that it is in; 0: not
 * known. The same permission again. */
uint64_t caller_write_bytes(pid_t thread);

/* Has it got a signal that ends its process? */
bool caller_is_killed(pid_t thread);

/* Has it got a fatal signal, or SIGINT, SIGTERM, SIGHUP or SIGQUIT for a
 * handler? True also if the thread cannot be seen. */
bool caller_is_asked_to_end(pid_t thread);

/* Does it have CAP_DAC_OVERRIDE? */
bool caller_overrides_modes(pid_t thread);

/* --- these need no waiting thread --- */

/* The process of a thread; 0: not known. Only the first call for a thread that
 * is not the main one is slow. */
pid_t caller_process(pid_t thread);

/* False: the process has ended, though its parent may not have noticed. */
bool caller_is_alive(pid_t process);

/* Its effective user; -1: not known. */
uid_t caller_user(pid_t process);

/* 0: it has none that can be seen. */
pid_t caller_parent(pid_t process);

/* Is it flock(1)? */
bool caller_is_flock(pid_t process);

/* Has it the name of a kubelet, or of k3s or MicroK8s, which contain one? */
bool caller_is_kubelet(pid_t thread);

/* Has it a descriptor of this file? No file system is asked. */
bool caller_has_open(pid_t process, dev_t device, ino_t ino);

/* A coarse clock that all processes of this host share. Never 0. */
uint32_t caller_now_sec(void);

#endif
