/* Signs and checks tickets, and remembers the inodes that a connection has
 * looked up. */
#include "storaged/auth/ticketing.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/check.h"
#include "common/os/log.h"
#include "proto/token.h"
#include "storaged/core/record/inode.h"
#include "storaged/core/auth/secret.h"
#include "storaged/log/submit.h"
#include "storaged/disk/state.h"

_Static_assert(COMMAND_SECRET_BYTES == crypto_shorthash_KEYBYTES, "one size");

struct ticketing {
	struct ticketing_deps deps;
	bool known; /* the secret: it never changes */
	bool asking;
	uint8_t secret[COMMAND_SECRET_BYTES];
};

struct ticketing *ticketing_new(const struct ticketing_deps *deps)
{
	struct ticketing *ticketing = calloc(1, sizeof(*ticketing));

	if (ticketing)
		ticketing->deps = *deps;
	return ticketing;
}

void ticketing_free(struct ticketing *ticketing)
{
	if (ticketing)
		sodium_memzero(ticketing->secret, sizeof(ticketing->secret));
	free(ticketing);
}

/* --- the secret --- */

static void on_made(void *ctx, enum rfs_err err,
		    const struct machine_result *result)
{
	struct ticketing *ticketing = ctx;

	(void)result;
	ticketing->asking = false;
	if (err != RFS_ERR_OK)
		log_debug("secret: %s", rfs_err_text(err));
}

static void make_secret(struct ticketing *ticketing)
{
	uint8_t secret[COMMAND_SECRET_BYTES];
	const struct command command = {.op = COMMAND_SECRET,
					.data = {secret, sizeof(secret)}};

	if (ticketing->asking)
		return;
	ticketing->asking = true;
	randombytes_buf(secret, sizeof(secret));
	submit_command(ticketing->deps.submit, &command, on_made, ticketing);
	sodium_memzero(secret, sizeof(secret));
}

/* NOENT: the state has none yet. */
static enum rfs_err read_secret(struct ticketing *ticketing)
{
	struct kv kv;

	if (ticketing->known)
		return RFS_ERR_OK;
	if (state_begin_read(ticketing->deps.state, &kv) != RFS_ERR_OK)
		return RFS_ERR_BUSY;
	enum rfs_err err = secret_get(&kv, ticketing->secret);

	state_end_read(ticketing->deps.state, &kv);
	ticketing->known = err == RFS_ERR_OK;
	return err;
}

static void learn_secret(struct ticketing *ticketing)
{
	if (read_secret(ticketing) == RFS_ERR_NOENT)
		make_secret(ticketing);
}

bool ticketing_has_secret(struct ticketing *ticketing)
{
	return read_secret(ticketing) == RFS_ERR_OK;
}

bool ticketing_can_sign(struct ticketing *ticketing)
{
	learn_secret(ticketing);
	return ticketing->known;
}

bool ticketing_cluster_key(struct ticketing *ticketing, struct node_key *key)
{
	const struct bytes secret = {ticketing->secret, COMMAND_SECRET_BYTES};

	if (ticketing_can_sign(ticketing))
		token_cluster_key(secret, key);
	return ticketing->known;
}

uint64_t ticketing_sign(const struct ticketing *ticketing, const uint8_t *text,
			size_t bytes)
{
	uint8_t hash[crypto_shorthash_BYTES];
	struct reader r;

	crypto_shorthash(hash, text, bytes, ticketing->secret);
	reader_init(&r, hash, sizeof(hash));
	uint64_t ticket = reader_u64le(&r);

	return ticket ? ticket : 1;
}

/* --- tickets --- */

/* session 0: to address the inode; else to write to it. Never 0. */
static uint64_t sign(const struct ticketing *ticketing,
		     const struct command_user *who, uint64_t ino,
		     uint64_t session)
{
	uint8_t text[20];
	struct writer w;

	writer_init(&w, text, sizeof(text));
	writer_u32le(&w, who->uid);
	writer_u64le(&w, ino);
	writer_u64le(&w, session);
	return ticketing_sign(ticketing, text, sizeof(text));
}

static bool was_reached(const struct reached *reached, uint64_t ino)
{
	return reached && reached->ino[ino % TICKETING_KEPT] == ino;
}

static enum rfs_err check_one(const struct ticketing *ticketing,
			      const struct command_user *who,
			      const struct reached *reached, uint64_t ino,
			      uint64_t ticket)
{
	if (ino == 0 || ino == INODE_ROOT || was_reached(reached, ino))
		return RFS_ERR_OK;
	return ticket == sign(ticketing, who, ino, 0) ? RFS_ERR_OK
						      : RFS_ERR_STALE;
}

static bool leads_to_inodes(const DistributedFs__FileRequest *asked)
{
	return asked->ino != 0 || asked->target_ino != 0 ||
	       asked->op == DISTRIBUTED_FS__FILE_OP__OP_FIND_MOMENT ||
	       asked->op == DISTRIBUTED_FS__FILE_OP__OP_VERSIONS;
}

enum rfs_err ticketing_check(struct ticketing *ticketing,
			     const struct command_user *who,
			     const struct reached *reached,
			     const DistributedFs__FileRequest *asked)
{
	if (who->uid == 0)
		return RFS_ERR_OK;
	/* The answer would show inodes without their tickets. */
	if (!ticketing_can_sign(ticketing))
		return leads_to_inodes(asked) ? RFS_ERR_BUSY : RFS_ERR_OK;
	enum rfs_err err =
		check_one(ticketing, who, reached, asked->ino, asked->ticket);

	return err ? err
		   : check_one(ticketing, who, reached, asked->target_ino,
			       asked->target_ticket);
}

uint64_t ticketing_list(struct ticketing *ticketing,
			const struct command_user *who,
			struct reached **reached, uint64_t ino)
{
	if (who->uid == 0)
		return 0;
	if (!*reached) {
		*reached = calloc(1, sizeof(**reached));
		CHECK(*reached != NULL);
	}
	(*reached)->ino[ino % TICKETING_KEPT] = ino;
	return ticketing->known ? sign(ticketing, who, ino, 0) : 0;
}

void ticketing_show(struct ticketing *ticketing, const struct command_user *who,
		    struct reached **reached, DistributedFs__FileAttr *attr)
{
	attr->ticket = ticketing_list(ticketing, who, reached, attr->ino);
}

uint64_t ticketing_writer(const struct ticketing *ticketing,
			  const struct command_user *who, uint64_t ino,
			  uint64_t session)
{
	return who->uid != 0 && ticketing->known
		       ? sign(ticketing, who, ino, session)
		       : 0;
}

bool ticketing_is_writer(const struct ticketing *ticketing,
			 const struct command_user *who,
			 const DistributedFs__FileRequest *asked)
{
	return asked->writer_ticket != 0 && asked->session != 0 &&
	       asked->writer_ticket == ticketing_writer(ticketing, who,
							asked->ino,
							asked->session);
}
