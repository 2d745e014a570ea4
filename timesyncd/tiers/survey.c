/* Collecting the pages of all servers into one list of hosts. */
#include "timesyncd/tiers/survey.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/os/clock.h"
#include "common/units.h"
#include "timesyncd/tiers/followers.h"

#define PAGE_TIMEOUT_NS (700 * NS_PER_MS)
#define PAGE_TRIES	3
/* The command waits for 30 s. */
#define SURVEY_NS (25 * NS_PER_SEC)

struct server {
	uint32_t id;
	bool busy;
	uint32_t place, tries;
	DistributedFs__TierBody *first; /* the page with its own row */
	DistributedFs__TimeHost row;
	char address[HOST_BYTES + 8];
};

struct survey {
	struct sources *sources;
	struct control_question *questions[SURVEY_QUESTIONS_MAX];
	uint32_t question_count;
	int64_t begun_ns;
	struct server servers[FOLLOWER_CANDIDATES_MAX];
	uint32_t server_count, busy_count;
	DistributedFs__TierEntry *entries[SURVEY_HOSTS_MAX];
	uint32_t entry_count;
	DistributedFs__TimeHost
		*rows[FOLLOWER_CANDIDATES_MAX + SURVEY_HOSTS_MAX];
};

static void forget(struct survey *survey)
{
	while (survey->server_count > 0)
		tierpacket_free(survey->servers[--survey->server_count].first);
	while (survey->entry_count > 0)
		distributed_fs__tier_entry__free_unpacked(
			survey->entries[--survey->entry_count], NULL);
	survey->busy_count = 0;
	survey->question_count = 0;
}

/* Several servers list one follower; its latest description counts. Takes *slot
 * and leaves there what is to be freed, or NULL. */
static void keep_entry(struct survey *survey, DistributedFs__TierEntry **slot)
{
	DistributedFs__TierEntry *entry = *slot;

	if (entry->host == NULL)
		return;
	for (uint32_t i = 0; i < survey->entry_count; i++) {
		DistributedFs__TierEntry *known = survey->entries[i];

		if (known->boot != entry->boot)
			continue;
		if (entry->counter > known->counter) {
			survey->entries[i] = entry;
			*slot = known;
		}
		return;
	}
	if (survey->entry_count < SURVEY_HOSTS_MAX) {
		survey->entries[survey->entry_count++] = entry;
		*slot = NULL;
	}
}

static DistributedFs__TimeHost *row_of(const struct survey *survey,
				       struct server *server)
{
	const struct source *source = sources_find(survey->sources, server->id);
	DistributedFs__TimeHost *row = &server->row;

	distributed_fs__time_host__init(row);
	if (server->first != NULL)
		*row = *server->first->host;
	if (server->first == NULL || server->place != 0)
		row->why =
			(char *)(source->refusal != NULL ? source->refusal
				 : server->first != NULL
					 ? "its list of followers is cut short"
					 : "does not answer");
	snprintf(server->address, sizeof(server->address),
		 strchr(source->address, ':') ? "[%s]:%u" : "%s:%u",
		 source->address, source->port);
	row->name = (char *)source->name;
	row->role = source->is_relay ? "relay" : "node";
	row->address = server->address;
	return row;
}

/* A relay that did not answer us may still be listed by its sources. */
static bool is_server(struct survey *survey,
		      const DistributedFs__TimeHost *host)
{
	for (uint32_t i = 0; i < survey->server_count; i++)
		if (strcmp(survey->rows[i]->name, host->name) == 0)
			return strcmp(host->role, "relay") == 0;
	return false;
}

void survey_end(struct survey *survey)
{
	DistributedFs__ControlReply reply = DISTRIBUTED_FS__CONTROL_REPLY__INIT;

	reply.hosts = survey->rows;
	for (uint32_t i = 0; i < survey->server_count; i++)
		reply.hosts[reply.n_hosts++] =
			row_of(survey, &survey->servers[i]);
	for (uint32_t i = 0; i < survey->entry_count; i++)
		if (!is_server(survey, survey->entries[i]->host))
			reply.hosts[reply.n_hosts++] = survey->entries[i]->host;
	for (uint32_t i = 0; i < survey->question_count; i++)
		control_question_answer(survey->questions[i], &reply);
	forget(survey);
}

/* False: the server has no further page. */
static bool take_page(struct survey *survey, struct server *server,
		      DistributedFs__TierBody *body)
{
	bool goes_on =
		body->place > server->place && body->place <= FOLLOWERS_MAX;
	size_t left = 0;

	for (size_t i = 0; i < body->n_entries; i++) {
		keep_entry(survey, &body->entries[i]);
		if (body->entries[i] != NULL)
			body->entries[left++] = body->entries[i];
	}
	body->n_entries = left;
	server->place = goes_on ? body->place : 0;
	server->tries = 0;
	if (server->first == NULL && body->host != NULL)
		server->first = body;
	else
		tierpacket_free(body);
	return goes_on;
}

void survey_take(struct survey *survey, uint32_t id,
		 DistributedFs__TierBody *body)
{
	struct server *server = NULL;
	bool goes_on;

	for (uint32_t i = 0; i < survey->server_count; i++)
		if (survey->servers[i].id == id && survey->servers[i].busy)
			server = &survey->servers[i];
	if (server == NULL) {
		tierpacket_free(body);
		return;
	}
	goes_on = body != NULL ? take_page(survey, server, body)
			       : ++server->tries < PAGE_TRIES;
	if (goes_on && clock_raw_ns() - survey->begun_ns < SURVEY_NS) {
		sources_list(survey->sources, id, server->place,
			     PAGE_TIMEOUT_NS);
		return;
	}
	server->busy = false;
	if (--survey->busy_count == 0)
		survey_end(survey);
}

enum rfs_err survey_begin(struct survey *survey, struct control_server *control)
{
	struct control_question *question;
	const struct source *source;

	if (survey->question_count == SURVEY_QUESTIONS_MAX)
		return RFS_ERR_BUSY;
	question = control_server_hold(control);
	if (question == NULL)
		return RFS_ERR_NOMEM;
	survey->questions[survey->question_count++] = question;
	if (survey->question_count > 1)
		return RFS_ERR_OK;
	survey->begun_ns = clock_raw_ns();
	while ((source = sources_at(survey->sources, survey->server_count)))
		survey->servers[survey->server_count++] =
			(struct server){.id = source->id, .busy = true};
	survey->busy_count = survey->server_count;
	for (uint32_t i = 0; i < survey->server_count; i++)
		sources_list(survey->sources, survey->servers[i].id, 0,
			     PAGE_TIMEOUT_NS);
	return RFS_ERR_OK;
}

struct survey *survey_new(struct sources *sources)
{
	struct survey *survey = calloc(1, sizeof(*survey));

	if (survey != NULL)
		survey->sources = sources;
	return survey;
}

void survey_free(struct survey *survey)
{
	if (survey == NULL)
		return;
	forget(survey);
	free(survey);
}
