/* A request is the section objects. An answer is a head, and then the text of
 * the certificates. */
#include "services/objectd/secrets_reader.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/os/helper.h"
#include "common/os/log.h"
#include "common/os/refusals.h"
#include "services/objectd/calls.h"

#define TERMINATE(text) ((text)[sizeof(text) - 1] = '\0')

struct answer {
	bool is_good;
	struct secrets secrets;
	char fault[SECRETS_FAULT_BYTES];
	struct refusals refusals;
	size_t authorities_bytes; /* with the NUL; 0: none follow */
};

/* --- the helper --- */

static struct helper helper;

static bool answer_request(struct config_objects *config)
{
	static struct answer answer;
	char *authorities = NULL;

	TERMINATE(config->credentials);
	TERMINATE(config->encryption_key);
	TERMINATE(config->ca);
	answer.is_good =
		secrets_load(config, &answer.secrets, answer.fault) &&
		secrets_load_authorities(config, &authorities, answer.fault);
	if (authorities != NULL)
		answer.authorities_bytes = strlen(authorities) + 1;
	refusals_get(&answer.refusals);
	const bool is_sent =
		helper_send(&helper, &answer, sizeof(answer)) &&
		helper_send(&helper, authorities, answer.authorities_bytes);

	sodium_memzero(&answer, sizeof(answer));
	free(authorities);
	return is_sent;
}

static int serve(const void *ctx)
{
	struct config_objects config;

	(void)ctx;
	calls_confine_secrets_reader();
	while (helper_receive(&helper, &config, sizeof(config)) &&
	       answer_request(&config))
		continue;
	return 0;
}

bool secrets_reader_start(void)
{
	if (helper_start(&helper, "raftfs-secrets", SOCK_STREAM, serve, NULL))
		return true;
	log_errno("cannot start the process that reads credentials");
	return false;
}

/* --- the daemon --- */

static void exit_unless(bool has_answered)
{
	if (has_answered)
		return;
	log_error("the process that reads credentials has ended: stopping");
	exit(EXIT_FAILURE);
}

bool secrets_reader_load(const struct config_objects *config,
			 struct secrets *secrets, char **authorities,
			 char fault[SECRETS_FAULT_BYTES])
{
	struct answer answer = {.is_good = false};

	exit_unless(helper_send(&helper, config, sizeof(*config)) &&
		    helper_receive(&helper, &answer, sizeof(answer)));
	refusals_add(&answer.refusals);
	memcpy(fault, answer.fault, sizeof(answer.fault));
	if (answer.is_good) {
		*secrets = answer.secrets;
		*authorities = NULL;
	}
	sodium_memzero(&answer.secrets, sizeof(answer.secrets));
	if (answer.authorities_bytes > 0) {
		*authorities = malloc(answer.authorities_bytes);
		CHECK(*authorities != NULL);
		exit_unless(helper_receive(&helper, *authorities,
					   answer.authorities_bytes));
	}
	return answer.is_good;
}
