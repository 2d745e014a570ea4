/* Facts about the thread that sent a FUSE request, which Linux knows but FUSE
 * does not pass on. Each function reads /proc. The thread must still be waiting
 * for the reply. Unless stated otherwise, a function returns false if the mount
 * cannot see the thread. */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_CALLER_H
#define RAFTFS_CLIENT_MOUNT_BASE_CALLER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* Returns true if the thread is in a system call that creates, removes or
 * renames a path whose last component is `name`. open(2) does not count. Nor
 * does a call such as mkdir("x/x"): the lookup may be for the first "x", and
 * the kernel does not repeat a creation after ESTALE. The mount needs the
 * permission to trace the thread. */
bool caller_changes_name(pid_t thread, const char *name);

/* Returns true if the thread is in chmod(2), chown(2), utimensat(2),
 * setxattr(2) or a similar call, with a path. Needs the permission to trace the
 * thread. */
bool caller_sets_by_path(pid_t thread);

/* Returns true if the thread is in rename(2). Needs the permission to trace the
 * thread. */
bool caller_renames(pid_t thread);

/* Returns true if the thread is in unlink(2) or rmdir(2). Needs the permission
 * to trace the thread. */
bool caller_removes(pid_t thread);

enum caller_naming {
	CALLER_RUNS, /* the thread is running, so Linux shows no call */
	CALLER_NAMES_NOTHING,
	CALLER_NAMES_ONE, /* the call creates or removes a name */
	CALLER_RENAMES,
};

/* Returns what the thread's present system call does to names. The thread's
 * request may have ended already. This function does not wait. */
enum caller_naming caller_naming(pid_t thread);

/* Returns true if the thread is in open(2) or a similar call. Needs the
 * permission to trace the thread. Returns false for a program of another
 * architecture, whose system calls have other numbers. */
bool caller_opens(pid_t thread);

/* Returns the total length of the write(2), writev(2) or similar call that the
 * thread is in; 0 if unknown. Needs the permission to trace the thread. */
uint64_t caller_write_bytes(pid_t thread);

/* Returns the flags of the pwritev2(2) that the thread is in; 0 for any other
 * call. If is_waiting is false, the request may be asynchronous, so the
 * function does not wait until the thread sleeps. */
uint32_t caller_write_flags(pid_t thread, bool is_waiting);

/* Returns true if the thread has received a signal that ends its process. */
bool caller_is_killed(pid_t thread);

/* Returns true if the thread has received a fatal signal, or a SIGINT, SIGTERM,
 * SIGHUP or SIGQUIT that it will handle. Also returns true if the mount cannot
 * see the thread. */
bool caller_is_asked_to_end(pid_t thread);

/* Return true if the thread has CAP_DAC_OVERRIDE, or CAP_FOWNER. */
bool caller_overrides_modes(pid_t thread);
bool caller_overrides_owners(pid_t thread);

/* Returns the thread's effective capabilities, a bit for each. Returns 0 if the
 * thread is in another user namespace than the mount. */
uint64_t caller_capabilities(pid_t thread);

/* --- these need no waiting thread --- */

/* Returns the process of a thread; 0 if unknown. Only the first call for a
 * thread other than the main thread is slow. */
pid_t caller_process(pid_t thread);

/* Returns false if the process has ended, even if it is still a zombie. */
bool caller_is_alive(pid_t process);

/* Returns the effective user of the process; -1 if unknown. */
uid_t caller_user(pid_t process);

/* Returns 0 if the process has no parent that the mount can see. */
pid_t caller_parent(pid_t process);

/* Returns true if the thread's program is named rm, rmdir or unlink. */
bool caller_is_remover(pid_t thread);

/* Returns true if the thread's program is named like a kubelet, or like k3s or
 * MicroK8s, which contain a kubelet. */
bool caller_is_kubelet(pid_t thread);

/* Returns true if the process has a descriptor of this file. The check sends no
 * request to any file system. */
bool caller_has_open(pid_t process, dev_t device, ino_t ino);

struct caller_mapping {
	uint64_t ino;
	bool is_writable;
};

/* Calls visit() for each shared mapping that the process has of a file on this
 * device. */
void caller_visit_mappings(pid_t process, dev_t device,
			   void (*visit)(void *ctx,
					 struct caller_mapping mapping),
			   void *ctx);

/* A coarse clock that all processes of this host share. Never 0. */
uint32_t caller_now_sec(void);

#endif
