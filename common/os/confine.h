/* Sandboxes a daemon: it gives up the files that it never opens and the system
 * calls that it never makes. An attacker who controls the daemon can use only
 * the rest.
 *
 * Neither restriction can be undone. If the kernel lacks Landlock or seccomp,
 * or in a build with sanitizers, the daemon logs that and continues. The
 * variable RAFTFS_ALLOW adds paths and calls: see raftfs-supervisor(8).
 * confine_files() and confine_calls() first let OpenSSL read its configuration.
 */
#ifndef RAFTFS_COMMON_OS_CONFINE_H
#define RAFTFS_COMMON_OS_CONFINE_H

enum confine_access {
	CONFINE_READ,
	CONFINE_SOCKETS, /* bind unix sockets and remove names; open nothing */
	CONFINE_ALL,	 /* all but executing files and making devices */
};

struct confine_path {
	const char *path; /* a file, or a directory with all below it */
	enum confine_access access;
};

/* From now on only these paths can be used; /proc, /sys and a few files of the
 * C library and OpenSSL can be read. Descriptors that are open stay. A path
 * that does not exist yet stays out of reach.
 *
 *   paths  ended by a NULL path
 *
 * Landlock applies this to the calling thread and to the threads that it starts
 * later, so call it before there are other threads. Needs no_new_privs
 * (process_harden()).
 */
void confine_files(const struct confine_path *paths);

/* The paths of the certificates that the host trusts, for confine_files(). */
#define CONFINE_AUTHORITIES 6
void confine_authorities(struct confine_path paths[CONFINE_AUTHORITIES]);

/* Use this instead of "socket" in the list for confine_calls(). It allows
 * socket(2), but not for stream sockets. */
#define CONFINE_DATAGRAMS "socket for datagrams"
/* Like CONFINE_DATAGRAMS, but allows TCP too. Unix stream sockets stay
 * forbidden. */
#define CONFINE_INTERNET "socket for datagrams and TCP"

/* From now on, in every thread, only these system calls. Any other fails with
 * EPERM and is reported (refusals.h); one that is newer than libseccomp fails
 * with ENOSYS. execve(2), ptrace(2) and others that no daemon needs end the
 * process. socket(2) is limited to unix, IPv4 and IPv6, and no memory can be
 * made executable.
 *
 *   calls  families of syscalls.h ("@stat") and single calls, ended by NULL;
 *          those of syscalls_basic are added
 *
 * It uses seccomp. Needs no_new_privs.
 */
void confine_calls(const char *const *calls);

/* A weaker sandbox for a root process that starts mounts; use it instead of
 * confine_files() and confine_calls(). Those would not work: Landlock forbids
 * mounting, and a mount's process inherits each restriction, even across
 * upgrades. So this removes only the capabilities and system calls that no
 * mount can need. Those calls fail with EPERM. Call it before there are
 * threads. */
void confine_mounter(void);

/* Returns a description of the sandbox for status output, such as "35 system
 * calls; files by landlock 7". It also names the restrictions that are off.
 * Never NULL. */
const char *confine_text(void);

#endif
