/* Seccomp by libseccomp, Landlock by its three system calls. */
#include "common/os/confine.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/landlock.h>
#include <openssl/crypto.h>
#include <openssl/x509.h>
#include <seccomp.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/os/refusals.h"
#include "common/os/syscalls.h"

/* Instrumented programs make calls of their own at any time. */
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define INSTRUMENTED 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer) ||     \
	__has_feature(memory_sanitizer)
#define INSTRUMENTED 1
#endif
#endif
#ifndef INSTRUMENTED
#define INSTRUMENTED 0
#endif

#define MORE_MAX 32

/* The entries of RAFTFS_ALLOW that are paths, or those that are not. Ended by
 * NULL; valid until the next call. */
static const char *const *allowed_by_user(bool paths)
{
	static const char *entries[MORE_MAX + 1];
	static char text[4096];
	const char *value = getenv("RAFTFS_ALLOW");
	char *rest = text;
	size_t count = 0;

	snprintf(text, sizeof(text), "%s", value != NULL ? value : "");
	while (rest != NULL && count < MORE_MAX) {
		const char *entry = strsep(&rest, ":");

		if (entry[0] != '\0' && (entry[0] == '/') == paths)
			entries[count++] = entry;
	}
	entries[count] = NULL;
	return entries;
}

static struct {
	unsigned int call_count; /* 0: off */
	int landlock;		 /* version; 0: off */
	char text[96];
} state;

const char *confine_text(void)
{
	char files[32] = "off";

	if (state.landlock > 0)
		snprintf(files, sizeof(files), "landlock %d", state.landlock);
	if (state.call_count == 0)
		snprintf(state.text, sizeof(state.text),
			 "system calls: off; files: %s", files);
	else
		snprintf(state.text, sizeof(state.text),
			 "system calls: %u; files: %s", state.call_count,
			 files);
	return state.text;
}

/* OpenSSL reads its configuration at its first use. That may list directories,
 * include any file and load providers, which no sandbox allows. A failure shows
 * again at the first use. */
static void configure_openssl(void)
{
	(void)OPENSSL_init_crypto(OPENSSL_INIT_LOAD_CONFIG, NULL);
}

/* --- files --- */

#ifndef LANDLOCK_ACCESS_FS_TRUNCATE /* headers before Linux 6.2 */
#define LANDLOCK_ACCESS_FS_TRUNCATE (1ULL << 14)
#endif

/* The only rights that a rule for a single file may have. */
#define FILE_RIGHTS                                                            \
	(LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_WRITE_FILE |        \
	 LANDLOCK_ACCESS_FS_TRUNCATE)

/* Not all of /etc, which has the node's key, nor /dev, which has the disks. */
static const struct confine_path for_all[] = {
	{"/proc", CONFINE_READ},
	{"/sys", CONFINE_READ},
	{"/dev/null", CONFINE_READ},
	{"/dev/random", CONFINE_READ},
	{"/dev/urandom", CONFINE_READ},
	{"/etc/localtime", CONFINE_READ},
	/* Red Hat's libssl reads the policy again for each context. */
	{"/etc/crypto-policies", CONFINE_READ},
	{"/usr/share/crypto-policies", CONFINE_READ},
	{.path = NULL},
};

/* OpenSSL's file, and the hashed names in its directory, are links into the
 * other places. */
void confine_authorities(struct confine_path paths[CONFINE_AUTHORITIES])
{
	const char *const places[CONFINE_AUTHORITIES] = {
		X509_get_default_cert_file(),
		X509_get_default_cert_dir(),
		"/etc/pki/ca-trust/extracted",
		"/etc/ssl/certs",
		"/usr/share/ca-certificates",
		"/usr/local/share/ca-certificates",
	};

	for (size_t i = 0; i < CONFINE_AUTHORITIES; i++)
		paths[i] = (struct confine_path){places[i], CONFINE_READ};
}

/* Each version of Landlock took rights away that were free before. */
static uint64_t handled_rights(int version)
{
	uint64_t rights = (LANDLOCK_ACCESS_FS_MAKE_SYM << 1) - 1;

	if (version >= 2)
		rights |= LANDLOCK_ACCESS_FS_REFER;
	if (version >= 3)
		rights |= LANDLOCK_ACCESS_FS_TRUNCATE;
	return rights;
}

/* False: errno says why. */
static bool allow_path(int ruleset, uint64_t handled,
		       const struct confine_path *allowed)
{
	static const uint64_t rights[] = {
		[CONFINE_READ] = LANDLOCK_ACCESS_FS_READ_FILE |
				 LANDLOCK_ACCESS_FS_READ_DIR,
		[CONFINE_SOCKETS] = LANDLOCK_ACCESS_FS_MAKE_SOCK |
				    LANDLOCK_ACCESS_FS_REMOVE_FILE,
		[CONFINE_ALL] = ~(LANDLOCK_ACCESS_FS_EXECUTE |
				  LANDLOCK_ACCESS_FS_MAKE_BLOCK |
				  LANDLOCK_ACCESS_FS_MAKE_CHAR),
	};
	struct landlock_path_beneath_attr below = {
		.allowed_access = rights[allowed->access] & handled,
		.parent_fd = open(allowed->path, O_PATH | O_CLOEXEC),
	};
	struct stat status;
	long result;

	if (below.parent_fd < 0)
		return true; /* it stays out of reach */
	if (fstat(below.parent_fd, &status) == 0 && !S_ISDIR(status.st_mode))
		below.allowed_access &= FILE_RIGHTS;
	result = syscall(SYS_landlock_add_rule, ruleset,
			 LANDLOCK_RULE_PATH_BENEATH, &below, 0);
	close(below.parent_fd);
	return result == 0;
}

static bool allow_paths(int ruleset, uint64_t handled,
			const struct confine_path *paths)
{
	for (; paths->path != NULL; paths++)
		if (!allow_path(ruleset, handled, paths))
			return false;
	for (paths = for_all; paths->path != NULL; paths++)
		(void)allow_path(ruleset, handled, paths);
	for (const char *const *path = allowed_by_user(true); *path != NULL;
	     path++) {
		const struct confine_path more = {*path, CONFINE_ALL};

		if (access(*path, F_OK) != 0 ||
		    !allow_path(ruleset, handled, &more))
			log_warn("RAFTFS_ALLOW: %s: %s; ignored", *path,
				 strerror(errno));
	}
	return true;
}

void confine_files(const struct confine_path *paths)
{
	struct landlock_ruleset_attr rules = {0};
	int ruleset = -1;

	configure_openssl();
	if (INSTRUMENTED) {
		log_notice("files are not confined: an instrumented build");
		return;
	}
	const int version = (int)syscall(SYS_landlock_create_ruleset, NULL, 0,
					 LANDLOCK_CREATE_RULESET_VERSION);

	if (version == 1) {
		log_notice("files are not confined: Landlock before Linux 5.19 "
			   "forbids renames between directories");
		return;
	}
	if (version > 0) {
		rules.handled_access_fs = handled_rights(version);
		ruleset = (int)syscall(SYS_landlock_create_ruleset, &rules,
				       sizeof(rules.handled_access_fs), 0);
	}
	if (ruleset >= 0 &&
	    allow_paths(ruleset, rules.handled_access_fs, paths) &&
	    syscall(SYS_landlock_restrict_self, ruleset, 0) == 0)
		state.landlock = version;
	else
		log_notice("files are not confined: landlock: %s",
			   strerror(errno));
	if (ruleset >= 0)
		close(ruleset);
}

/* --- system calls --- */

#define NEW_CALL_FIRST 424

/* Nothing that goes wrong in a daemon ends in one of these by mistake. */
static const char *const deadly[] = {
	"execve",
	"execveat",
	"ptrace",
	"process_vm_readv",
	"process_vm_writev",
	"bpf",
	"init_module",
	"finit_module",
	"kexec_load",
	"mount",
	"pivot_root",
	"setns",
	"unshare",
	"userfaultfd",
	"perf_event_open",
	NULL,
};

/* The C library makes these while it blocks all signals, and libraries in the
 * threads that they start so. SIGSYS would end the process there, so they fail
 * without a report. */
static const char *const unreported[] = {
	"clone",
	"clone3",
	"fork",
	"vfork",
	"prctl",
	"sched_setaffinity",
	"sched_setscheduler",
	NULL,
};

struct filter {
	scmp_filter_ctx rules;
	uint32_t refusal; /* the action for calls without a rule */
	bool ruled[REFUSALS_CALLS];
	unsigned int allowed_count;
};

/* The number of a call that has no rule yet and gets one now. -1: it has one,
 * or libseccomp lacks it. Below -1: libseccomp's number for a call that this
 * architecture lacks or reaches through socketcall(2). */
static int claim(struct filter *filter, const char *name)
{
	int call = seccomp_syscall_resolve_name(name);

	if (call < 0)
		return call == __NR_SCMP_ERROR ? -1 : call;
	if (call >= REFUSALS_CALLS || filter->ruled[call])
		return -1;
	filter->ruled[call] = true;
	return call;
}

/* All of the following return 0, or a negative errno. */

static int allow_sockets(struct filter *filter, int call, const char *kind)
{
	static const unsigned int families[] = {AF_UNIX, AF_INET, AF_INET6};
	const unsigned int type_bits = 0xf; /* the others are flags */
	int result = 0;

	for (size_t i = 0; i < 3 && result == 0; i++) {
		bool only_datagrams = strcmp(kind, CONFINE_DATAGRAMS) == 0 ||
				      (strcmp(kind, CONFINE_INTERNET) == 0 &&
				       families[i] == AF_UNIX);
		const struct scmp_arg_cmp arguments[] = {
			SCMP_A0(SCMP_CMP_EQ, families[i], 0),
			SCMP_A1(SCMP_CMP_MASKED_EQ, type_bits, SOCK_DGRAM),
		};

		result = seccomp_rule_add_array(filter->rules, SCMP_ACT_ALLOW,
						call, only_datagrams ? 2 : 1,
						arguments);
	}
	return result;
}

static int allow_call(struct filter *filter, const char *name)
{
	bool some_sockets = strcmp(name, CONFINE_DATAGRAMS) == 0 ||
			    strcmp(name, CONFINE_INTERNET) == 0;
	int call = claim(filter, some_sockets ? "socket" : name);

	if (call == -1)
		return 0;
	filter->allowed_count += call >= 0;
	if (call == SCMP_SYS(socket))
		return allow_sockets(filter, call, name);
	if (call == SCMP_SYS(mmap) || call == SCMP_SYS(mmap2) ||
	    call == SCMP_SYS(mprotect))
		return seccomp_rule_add(
			filter->rules, SCMP_ACT_ALLOW, call, 1,
			SCMP_A2(SCMP_CMP_MASKED_EQ, PROT_EXEC, 0));
	return seccomp_rule_add(filter->rules, SCMP_ACT_ALLOW, call, 0);
}

static int allow_list(struct filter *filter, const char *const *names)
{
	int result = 0;

	for (; *names != NULL && result == 0; names++) {
		const char *const *call = syscalls_family(*names);

		CHECK(call != NULL || **names != '@');
		if (call == NULL)
			result = allow_call(filter, *names);
		for (; call != NULL && *call != NULL && result == 0; call++)
			result = allow_call(filter, *call);
	}
	return result;
}

static int allow_users_list(struct filter *filter)
{
	const char *const *name = allowed_by_user(false);
	int result = 0;

	for (; *name != NULL && result == 0; name++) {
		if (syscalls_family(*name) != NULL ||
		    seccomp_syscall_resolve_name(*name) != __NR_SCMP_ERROR)
			result = allow_list(filter,
					    (const char *const[]){*name, NULL});
		else
			log_warn(
				"RAFTFS_ALLOW: \"%s\" is neither a system call "
				"nor an absolute path; ignored",
				*name);
	}
	return result;
}

static int refuse_list(struct filter *filter, const char *const *names,
		       uint32_t action)
{
	int result = 0;

	for (; *names != NULL && result == 0; names++) {
		int call = claim(filter, *names);

		if (call >= 0 && action != filter->refusal)
			result = seccomp_rule_add(filter->rules, action, call,
						  0);
	}
	return result;
}

/* Calls that are newer than libseccomp fail as on an older kernel, so that the
 * C library uses their predecessors. From Linux 5.1 on, a new call has the same
 * number on all architectures. */
static void hide_new_calls(struct filter *filter)
{
	for (int call = NEW_CALL_FIRST; call < REFUSALS_CALLS; call++) {
		char *name = seccomp_syscall_resolve_num_arch(SCMP_ARCH_NATIVE,
							      call);

		if (name == NULL)
			(void)seccomp_rule_add(filter->rules,
					       SCMP_ACT_ERRNO(ENOSYS), call, 0);
		free(name);
	}
}

/* The first list that names a call decides. */
static int load(struct filter *filter, const char *const *calls)
{
	int result = seccomp_attr_set(filter->rules, SCMP_FLTATR_CTL_TSYNC, 1);

	if (result == 0)
		result = refuse_list(filter, deadly, SCMP_ACT_KILL_PROCESS);
	if (result == 0)
		result = allow_list(filter, syscalls_basic);
	if (result == 0)
		result = allow_list(filter, calls);
	if (result == 0)
		result = allow_users_list(filter);
	if (result == 0)
		result = refuse_list(filter, unreported, SCMP_ACT_ERRNO(EPERM));
	if (result != 0)
		return result;
	hide_new_calls(filter);
	return seccomp_load(filter->rules);
}

void confine_calls(const char *const *calls)
{
	struct filter filter = {0};
	int result = -ENOMEM;

	configure_openssl();
	(void)clock_sees_pauses(); /* its first call needs prctl(2) */
	if (INSTRUMENTED) {
		log_notice("system calls are not confined: an instrumented "
			   "build");
		return;
	}
	filter.refusal =
		refusals_catch() ? SCMP_ACT_TRAP : SCMP_ACT_ERRNO(EPERM);
	filter.rules = seccomp_init(filter.refusal);
	if (filter.rules != NULL) {
		result = load(&filter, calls);
		seccomp_release(filter.rules);
	}
	if (result == 0)
		state.call_count = filter.allowed_count;
	else
		log_notice("system calls are not confined: seccomp: %s",
			   strerror(-result));
}

/* --- processes that start mounts --- */

static bool mounts_need(unsigned int capability)
{
	switch (capability) {
	case CAP_SYS_ADMIN:
	case CAP_SYS_CHROOT:   /* setns(2), at an upgrade */
	case CAP_SYS_PTRACE:   /* /proc of callers and of process 1 */
	case CAP_DAC_OVERRIDE: /* the node's key and chunks */
	case CAP_FOWNER:       /* the replay of events for inotify */
	case CAP_FSETID:
	case CAP_KILL:
	case CAP_NET_ADMIN: /* SO_SNDBUFFORCE */
	case CAP_SYS_NICE:
	case CAP_SYS_RESOURCE:
		return true;
	default:
		return false;
	}
}

/* With no_new_privs, execve(2) gives none back, not even to root. */
static bool drop_other_capabilities(void)
{
	struct __user_cap_header_struct head = {
		.version = _LINUX_CAPABILITY_VERSION_3};
	struct __user_cap_data_struct sets[2] = {0};

	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
	    syscall(SYS_capget, &head, sets) != 0)
		return false;
	for (unsigned int bit = 0; bit < 64; bit++) {
		const uint32_t others = ~(UINT32_C(1) << bit % 32);

		if (mounts_need(bit))
			continue;
		(void)prctl(PR_CAPBSET_DROP, bit, 0, 0, 0);
		sets[bit / 32].effective &= others;
		sets[bit / 32].permitted &= others;
		sets[bit / 32].inheritable &= others;
	}
	return syscall(SYS_capset, &head, sets) == 0;
}

static int load_for_mounter(struct filter *filter)
{
	/* The remaining capabilities would allow these. */
	static const char *const refused[] = {
		"add_key",
		"bpf",
		"chroot",
		"fanotify_init",
		"keyctl",
		"perf_event_open",
		"pivot_root",
		"process_vm_writev",
		"ptrace",
		"quotactl",
		"quotactl_fd",
		"request_key",
		"setdomainname",
		"sethostname",
		"swapoff",
		"swapon",
		"syslog",
		"userfaultfd",
		NULL,
	};
	const int result = refuse_list(filter, refused, SCMP_ACT_ERRNO(EPERM));

	/* Before Linux 5.16, a filter would switch a slow mitigation on. */
	(void)seccomp_attr_set(filter->rules, SCMP_FLTATR_CTL_SSB, 1);
	return result != 0 ? result : seccomp_load(filter->rules);
}

void confine_mounter(void)
{
	struct filter filter = {.refusal = SCMP_ACT_ALLOW};
	int result = -ENOMEM;

	if (!drop_other_capabilities())
		log_notice("capabilities are not confined: %s",
			   strerror(errno));
	if (INSTRUMENTED)
		return;
	filter.rules = seccomp_init(SCMP_ACT_ALLOW);
	if (filter.rules != NULL) {
		result = load_for_mounter(&filter);
		seccomp_release(filter.rules);
	}
	if (result != 0)
		log_notice("system calls are not confined: seccomp: %s",
			   strerror(-result));
}
