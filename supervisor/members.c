/* members.conf: read at start and whenever raftd says that it is new. */
#include "supervisor/members.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/os/log.h"
#include "common/config/ports.h"
#include "supervisor/children.h"

static void warn_if_removed(struct supervisor *supervisor)
{
	char *warning = supervisor->members_warning;

	warning[0] = '\0';
	if (supervisor->standing != CONFIG_STANDING_REMOVED)
		return;
	snprintf(warning, sizeof(supervisor->members_warning),
		 "this node was removed from the cluster; its data is kept in "
		 "%.64s",
		 supervisor->config.data_dir);
	log_notice("%s", warning);
}

static struct endpoint_choices choices_of(const struct supervisor *supervisor,
					  const struct config_node *in_use)
{
	return (struct endpoint_choices){
		.logged = &supervisor->logged,
		.in_use = in_use,
		.written = config_self(&supervisor->written),
	};
}

static void settle_endpoint(struct supervisor *supervisor,
			    struct config *config,
			    const struct config_node *in_use)
{
	const struct endpoint_choices choices = choices_of(supervisor, in_use);
	char advice[ENDPOINT_ADVICE_BYTES];

	supervisor->logged = *config_self(config);
	if (endpoint_apply(config, endpoint_choose(&choices),
			   &supervisor->written))
		endpoint_advise(&choices, config_self(config), advice);
	else
		snprintf(advice, sizeof(advice), ENDPOINT_CLASH, config->path);
	if (advice[0] != '\0' &&
	    strcmp(advice, supervisor->endpoint_advice) != 0)
		log_warn("%s", advice);
	strcpy(supervisor->endpoint_advice, advice);
}

void members_overlay(struct supervisor *supervisor, struct config *config,
		     const struct config_node *in_use)
{
	enum config_standing standing = CONFIG_STANDING_NONE;

	if (config_overlay(config, &config_errors_log, &standing) != RFS_ERR_OK)
		log_warn("%s/" CONFIG_MEMBERS_FILE " is not used",
			 config->data_dir);
	if (in_use == NULL) {
		names_await(config);
		ports_choose_listen(config);
	}
	settle_endpoint(supervisor, config, in_use);
	if (standing == supervisor->standing)
		return;
	supervisor->standing = standing;
	warn_if_removed(supervisor);
}

/* The nodes that follow from members.conf now; NULL: those in force. */
static const struct config *read_again(struct supervisor *supervisor)
{
	static struct config fresh;

	fresh = supervisor->config;
	members_overlay(supervisor, &fresh, config_self(&supervisor->config));
	if (memcmp(fresh.nodes_digest, supervisor->config.nodes_digest,
		   sizeof(fresh.nodes_digest)) == 0)
		return NULL;
	return &fresh;
}

void members_changed(struct supervisor *supervisor, uint64_t index)
{
	const struct config *fresh;

	if (supervisor->members_index == index)
		return;
	fresh = read_again(supervisor);
	if (fresh != NULL &&
	    children_configure(supervisor, fresh) != RFS_ERR_OK)
		return; /* told; raftd says it again */
	supervisor->members_index = index;
	if (fresh != NULL)
		log_notice("members as of log entry %" PRIu64 ": %u nodes",
			   index, fresh->node_count);
}

/* The daemons bind an absent address too (address_bind()), so they do not fail.
 */
static void warn_if_address_is_absent(struct supervisor *supervisor)
{
	const char *address = config_self(&supervisor->config)->address;
	char *warning = supervisor->address_warning;
	const bool was_absent = warning[0] != '\0';

	if (was_absent != ports_address_is_local(address))
		return;
	if (was_absent) {
		warning[0] = '\0';
		log_notice("this host has the address %s now", address);
	} else {
		/* "raftfs status" knows ADDRESS_MISSING by these words. */
		snprintf(warning, sizeof(supervisor->address_warning),
			 "this host does not have the address %.64s", address);
		log_warn("%s; see ADDRESS_MISSING in raftfs(7)", warning);
	}
	children_tell_health(supervisor);
}

void members_check_endpoint(struct supervisor *supervisor)
{
	const struct config_node *in_use = config_self(&supervisor->config);
	const struct endpoint_choices choices = choices_of(supervisor, in_use);
	const struct config *fresh;

	warn_if_address_is_absent(supervisor);
	if (config_same_endpoint(endpoint_choose(&choices), in_use))
		return;
	fresh = read_again(supervisor);
	if (fresh != NULL &&
	    children_configure(supervisor, fresh) != RFS_ERR_OK)
		log_warn("this node stays at its address for now");
}

bool members_may_reload(const struct supervisor *supervisor,
			const struct config *fresh)
{
	const struct config *config = &supervisor->config;

	return supervisor->standing != CONFIG_STANDING_NONE || fresh->join ||
	       memcmp(config->nodes_digest, fresh->nodes_digest,
		      sizeof(fresh->nodes_digest)) == 0;
}

bool members_would_listen(const struct supervisor *supervisor,
			  const struct config *fresh)
{
	const struct config_node *wanted = config_self(fresh);
	struct endpoint_choices choices =
		choices_of(supervisor, config_self(&supervisor->config));

	if (config_same_endpoint(wanted, choices.written))
		return true;
	if (supervisor->standing == CONFIG_STANDING_NONE)
		choices.logged = wanted;
	else
		choices.written = wanted;
	return config_same_endpoint(endpoint_choose(&choices), wanted);
}
