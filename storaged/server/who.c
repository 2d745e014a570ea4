/* Lists sessions, holdings and names, a page at a time, as far as the asker may
 * see them. */
#include "storaged/server/who.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/os/log.h"
#include "proto/holders.pb-c.h"
#include "storaged/core/auth/export.h"
#include "storaged/core/auth/permissions.h"
#include "storaged/core/query.h"
#include "storaged/core/record/dirent.h"
#include "storaged/core/session/holdings.h"
#include "storaged/core/session/lapsed.h"
#include "storaged/core/session/profiles.h"

/* The work of one request. */
#define PAGE_SESSIONS 256u
#define PAGE_HOLDINGS 2048u
#define PAGE_NAMES    16384u
#define PAGE_FOUND    1024u

/* --- pages --- */

/* Packed lists, one after the other, are one packed list. */
struct page {
	struct request *request;
	struct kv *kv;
	const struct members *members;
	int64_t now_ts_ns;
	ProtobufCBufferSimple packed;
	uint8_t start[256];
	uint64_t last_session;
	uint64_t judged_dir; /* the last one of may_list() */
	bool may_list;
};

static void begin_page(struct page *page, struct request *request,
		       struct kv *kv, const struct members *members)
{
	struct query_state state;

	*page = (struct page){
		.request = request,
		.kv = kv,
		.members = members,
		.now_ts_ns = query_state(kv, &state) ? 0 : state.ts_ns,
		.packed = PROTOBUF_C_BUFFER_SIMPLE_INIT(page->start),
	};
}

static void add_to_page(struct page *page, const ProtobufCMessage *list)
{
	(void)protobuf_c_message_pack_to_buffer(list, &page->packed.base);
}

static enum rfs_err end_page(struct page *page, bool is_last)
{
	DistributedFs__FileReply reply = DISTRIBUTED_FS__FILE_REPLY__INIT;

	reply.data = (ProtobufCBinaryData){page->packed.len, page->packed.data};
	reply.end = is_last;
	reply.value = page->last_session;
	if (!page->kv->failed)
		request_reply(page->request, &reply);
	PROTOBUF_C_BUFFER_SIMPLE_CLEAR(&page->packed);
	return page->kv->failed;
}

static char *as_text(char *text, size_t size, struct bytes bytes)
{
	snprintf(text, size, "%.*s", (int)bytes.bytes,
		 bytes.bytes > 0 ? (const char *)bytes.data : "");
	return text;
}

/* --- sessions --- */

struct party {
	DistributedFs__SessionInfo info;
	DistributedFs__ClientInfo client;
	DistributedFs__ClientInfo *unpacked; /* or NULL */
	char label[COMMAND_LABEL_MAX + 1];
	char via[COMMAND_LABEL_MAX + 1];
	uint32_t label_uid; /* of a user on a node who is not root; else 0 */
};

/* A session that an earlier release has opened may have no profile. */
static void read_label(const struct page *page, struct party *party,
		       uint32_t node)
{
	const struct member *member = members_find(page->members, node);
	const char *rest = party->label + strcspn(party->label, " ");

	rest += *rest == ' ';
	party->info.is_remote = strncmp(party->label, "client ", 7) == 0;
	if (party->info.is_remote) {
		snprintf(party->via, sizeof(party->via), "%.*s",
			 (int)strcspn(rest, " "), rest);
	} else {
		party->label_uid = (uint32_t)strtoul(rest, NULL, 10);
		snprintf(party->via, sizeof(party->via), "%s",
			 member != NULL ? member->node.name : "");
	}
	party->client.via = party->via;
	party->client.uid = party->label_uid;
}

static void drop_party(struct party *party)
{
	distributed_fs__client_info__free_unpacked(party->unpacked, NULL);
	*party = (struct party){.info = DISTRIBUTED_FS__SESSION_INFO__INIT,
				.client = DISTRIBUTED_FS__CLIENT_INFO__INIT};
}

static void load_party(const struct page *page, uint64_t number,
		       struct party *party)
{
	DistributedFs__SessionInfo *info = &party->info;
	struct query_session session;
	struct profile profile;
	uint64_t settled;

	drop_party(party);
	(void)profiles_find(page->kv, number, &profile);
	if (query_session(page->kv, number, &session) != RFS_ERR_OK) {
		session = (struct query_session){
			.opened_ts_ns = profile.opened_ts_ns,
			.renewed_ts_ns = profile.renewed_ts_ns,
			.label = profile.label};
		info->is_expired = !profile.is_fenced;
	}
	as_text(party->label, sizeof(party->label), session.label);
	read_label(page, party, session.node);
	if (profile.client.bytes > 0)
		party->unpacked = distributed_fs__client_info__unpack(
			NULL, profile.client.bytes, profile.client.data);
	if (party->unpacked != NULL)
		party->client = *party->unpacked;
	info->session = number;
	info->is_fenced = profile.is_fenced;
	info->age_ns = page->now_ts_ns - session.opened_ts_ns;
	info->silent_ns = page->now_ts_ns - session.renewed_ts_ns;
	info->life_ns = session.lease_ns;
	info->contact_stamp_ns = session.renewed_ts_ns;
	info->answers_calls = party->client.release[0] != '\0';
	info->answered_call = profile.answered_index;
	info->is_mount = info->answers_calls
				 ? party->client.mount_point[0] != '\0'
				 : !query_settled(page->kv, number, &settled);
}

/* A remote client is trusted to say which of its own users asks. */
static bool may_see_process(const struct request *request,
			    const struct party *party, uint32_t uid)
{
	const bool is_remote = request->client->remote != NULL;
	const uint32_t asker =
		is_remote ? request->message->caller_uid : request->who.uid;

	if (is_remote ? strcmp(party->label, request->client->label) != 0
		      : asker != 0 && party->info.is_remote)
		return false;
	return asker == 0 || asker == uid;
}

static bool take_first_orphan(void *index, const struct query_orphan *orphan)
{
	*(uint64_t *)index = orphan->index;
	return false;
}

static void add_session(struct page *page, struct party *party)
{
	DistributedFs__SessionList list = DISTRIBUTED_FS__SESSION_LIST__INIT;
	DistributedFs__SessionInfo *info = &party->info;
	uint64_t settled;

	if (may_see_process(page->request, party, party->client.uid))
		info->client = &party->client;
	info->has_holdings = holdings_any(page->kv, info->session);
	if (query_settled(page->kv, info->session, &settled) == RFS_ERR_OK)
		(void)!query_orphans(page->kv, settled, take_first_orphan,
				     &info->unsettled_index);
	list.sessions = &info;
	list.n_sessions = 1;
	page->last_session = info->session;
	add_to_page(page, &list.base);
}

enum rfs_err who_list_sessions(struct request *request, struct kv *kv,
			       const struct members *members)
{
	uint64_t number = profiles_next(kv, request->message->cookie);
	struct party party = {.unpacked = NULL};
	struct page page;

	begin_page(&page, request, kv, members);
	for (uint32_t i = 0; i < PAGE_SESSIONS && number != 0; i++) {
		load_party(&page, number, &party);
		add_session(&page, &party);
		number = profiles_next(kv, number);
	}
	drop_party(&party);
	return end_page(&page, number == 0);
}

/* --- mounts with unsent changes --- */

void who_name_session(struct kv *kv, const struct members *members,
		      uint64_t session, char text[WHO_TEXT_BYTES])
{
	const struct page page = {.kv = kv, .members = members};
	struct party party = {.unpacked = NULL};

	load_party(&page, session, &party);
	const char *via = party.client.via, *host = party.client.host;
	const bool has_both = party.info.is_remote && host[0] != '\0' &&
			      strcmp(host, via) != 0;

	snprintf(text, WHO_TEXT_BYTES, "%.31s%s%.40s (session %" PRIu64 ")",
		 via[0] != '\0' ? via : "a host", has_both ? "@" : "",
		 has_both ? host : "", session);
	drop_party(&party);
}

void who_defer(struct request *request, struct kv *kv,
	       const struct members *members, uint64_t holder)
{
	DistributedFs__FileReply reply = DISTRIBUTED_FS__FILE_REPLY__INIT;
	char name[WHO_TEXT_BYTES] = "another mount", reason[2 * WHO_TEXT_BYTES];

	if (holder != 0)
		who_name_session(kv, members, holder, name);
	snprintf(reason, sizeof(reason),
		 "%s has unsent changes there; see: raftfs locks", name);
	reply.err = RFS_ERR_BUSY;
	reply.reason = reason;
	reply.awaits_holder = true;
	request_reply(request, &reply);
}

static void add_unsent(struct kv *kv, const struct members *members,
		       uint64_t session, const char *what,
		       char text[WHO_TEXT_BYTES])
{
	static const char more[] = ", and more";
	const size_t used = strlen(text);
	char name[WHO_TEXT_BYTES];

	who_name_session(kv, members, session, name);
	if (strstr(text, name) != NULL)
		return;
	log_warn("%s may lack changes that %s has not sent", what, name);
	if (strstr(text, more) != NULL)
		return;
	if (used + strlen(", ") + strlen(name) + sizeof(more) > WHO_TEXT_BYTES)
		memcpy(text + used, more, sizeof(more));
	else
		memcpy(stpcpy(text + used, used > 0 ? ", " : ""), name,
		       strlen(name) + 1);
}

void who_name_unsent(struct kv *kv, const struct members *members,
		     uint64_t known, const char *what,
		     char text[WHO_TEXT_BYTES])
{
	struct lapsed lapsed = {.number = 0};
	struct query_state state;

	text[0] = '\0';
	if (known != 0)
		add_unsent(kv, members, known, what, text);
	if (query_state(kv, &state) != RFS_ERR_OK)
		return;
	while (lapsed_next_unsent(kv, state.ts_ns, &lapsed))
		add_unsent(kv, members, lapsed_sender(&lapsed), what, text);
}

/* --- the asker's tree --- */

static uint64_t root_of(const struct page *page)
{
	return page->request->client->remote ? page->request->root : INODE_ROOT;
}

static uint64_t shown(const struct page *page, uint64_t ino)
{
	return ino == root_of(page) ? INODE_ROOT : ino;
}

static bool may_list(struct page *page, uint64_t dir)
{
	if (dir != page->judged_dir)
		page->may_list = export_lists(page->kv, root_of(page),
					      &page->request->who, dir);
	page->judged_dir = dir;
	return page->may_list;
}

/* --- holdings --- */

struct holders_page {
	struct page page;
	struct party party; /* of the last holding */
};

static bool has_noted_name(const struct page *page, uint64_t dir,
			   const struct holding *holding)
{
	struct dirent_place place;

	return !dirent_find(page->kv, dir, holding->place.name, &place) &&
	       place.ino == holding->inode->ino;
}

/* Another host may have moved the file out of the directory of its note. */
static bool may_find(struct page *page, const struct holding *holding,
		     uint64_t dir)
{
	const struct inode *inode = holding->inode;

	if (inode->ino == page->request->message->ino ||
	    inode->ino == root_of(page))
		return true;
	return may_list(page, dir) &&
	       (inode->nlink == 0 || inode_is(inode, INODE_TYPE_DIR) ||
		has_noted_name(page, dir, holding));
}

static bool may_see_file(struct page *page, const struct holding *holding,
			 uint64_t dir)
{
	const struct request *request = page->request;

	if (request->who.uid == 0 && root_of(page) == INODE_ROOT)
		return true;
	return may_find(page, holding, dir) &&
	       permissions_allow(page->kv, &request->who, holding->inode,
				 PERMISSIONS_READ) == RFS_ERR_OK;
}

/* False: the asker may not see it. A program with libraftfs is its own holder,
 * and a user who is not root cannot speak for others. */
static bool show_process(const struct request *request,
			 const struct party *party,
			 const struct holding *holding,
			 DistributedFs__Holding *row)
{
	const bool is_client =
		(!party->info.is_mount || holding->kind == HOLDING_OWNER) &&
		party->client.pid != 0;
	uint32_t uid = is_client ? party->client.uid : holding->claim.uid;

	if (party->label_uid != 0)
		uid = party->label_uid;
	if (!may_see_process(request, party, uid))
		return false;
	row->pid = is_client ? party->client.pid : holding->claim.lock.pid;
	row->program = is_client ? party->client.program
				 : (char *)holding->claim.program;
	row->has_user = uid != CLAIMS_NO_UID;
	row->uid = uid;
	return true;
}

static void show_holding(const struct party *party,
			 const struct holding *holding,
			 DistributedFs__Holding *row)
{
	row->session = holding->session;
	row->kind = holding->kind;
	row->is_exclusive = holding->claim.lock.exclusive;
	row->waits = holding->claim.waits;
	row->is_deleted = holding->inode->nlink == 0;
	row->first = holding->claim.lock.first;
	row->last = holding->claim.lock.last;
	row->age_ns = holding->age_ns;
	row->size_bytes = holding->inode->size_bytes;
	row->via = party->client.via;
	row->host = party->client.host;
	row->is_remote = party->info.is_remote;
}

static void add_holding(void *ctx, const struct holding *holding)
{
	struct holders_page *holders = ctx;
	struct page *page = &holders->page;
	const struct inode *inode = holding->inode;
	const uint64_t dir = inode_is(inode, INODE_TYPE_DIR)
				     ? inode->parent
				     : holding->place.dir;
	DistributedFs__HoldingList list = DISTRIBUTED_FS__HOLDING_LIST__INIT;
	DistributedFs__Holding row = DISTRIBUTED_FS__HOLDING__INIT;
	char name[INODE_NAME_MAX + 1];

	if (holders->party.info.session != holding->session)
		load_party(page, holding->session, &holders->party);
	const bool is_own =
		show_process(page->request, &holders->party, holding, &row);

	if (!is_own && !may_see_file(page, holding, dir))
		return;
	show_holding(&holders->party, holding, &row);
	row.ino = shown(page, inode->ino);
	if (may_list(page, dir))
		row.dir = shown(page, dir);
	if (row.is_deleted ? is_own
			   : row.dir != 0 && has_noted_name(page, dir, holding))
		row.name = as_text(name, sizeof(name), holding->place.name);
	list.holdings = (DistributedFs__Holding *[]){&row};
	list.n_holdings = 1;
	add_to_page(page, &list.base);
}

enum rfs_err who_list_holdings(struct request *request, struct kv *kv,
			       const struct members *members)
{
	const DistributedFs__FileRequest *asked = request->message;
	DistributedFs__HoldingList end = DISTRIBUTED_FS__HOLDING_LIST__INIT;
	struct holders_page holders = {.party.unpacked = NULL};
	struct holdings list = {.kv = kv, .each = add_holding, .ctx = &holders};
	struct holdings_cursor cursor;
	uint8_t image[sizeof(cursor)];
	bool is_last = true;
	struct reader r;
	struct writer w;

	begin_page(&holders.page, request, kv, members);
	list.now_ts_ns = holders.page.now_ts_ns;
	reader_init(&r, asked->data.data, asked->data.len);
	cursor.stage = reader_u8(&r);
	cursor.first = reader_u64le(&r);
	cursor.second = reader_u64le(&r);
	if (asked->ino != 0 && asked->data.len == 0) {
		holdings_of(&list, asked->ino);
		cursor.stage = HOLDINGS_STAGE_DELETED;
	}
	if (asked->ino == 0 ||
	    (asked->flags &
	     DISTRIBUTED_FS__HOLDINGS_FLAG__HOLDINGS_AND_DELETED))
		is_last = holdings_go_on(&list, &cursor, PAGE_HOLDINGS);
	drop_party(&holders.party);
	writer_init(&w, image, sizeof(image));
	writer_u8(&w, cursor.stage);
	writer_u64le(&w, cursor.first);
	writer_u64le(&w, cursor.second);
	end.cursor = (ProtobufCBinaryData){writer_bytes(&w), image};
	end.borrower = asked->ino != 0 ? list.borrower : 0;
	add_to_page(&holders.page, &end.base);
	return end_page(&holders.page, is_last);
}

/* --- names --- */

static void add_name(struct page *page, uint64_t ino, uint64_t dir,
		     struct bytes name)
{
	DistributedFs__NameList list = DISTRIBUTED_FS__NAME_LIST__INIT;
	DistributedFs__FoundName found = DISTRIBUTED_FS__FOUND_NAME__INIT;
	char text[INODE_NAME_MAX + 1];

	if (!may_list(page, dir))
		return;
	found.ino = ino;
	found.dir = shown(page, dir);
	found.name = as_text(text, sizeof(text), name);
	list.names = (DistributedFs__FoundName *[]){&found};
	list.n_names = 1;
	add_to_page(page, &list.base);
}

static void add_parents(struct page *page,
			const DistributedFs__NameSearch *search)
{
	struct inode dir;

	for (size_t i = 0; i < search->n_inos && i < PAGE_FOUND; i++)
		if (!inode_load(page->kv, search->inos[i], &dir) &&
		    inode_is(&dir, INODE_TYPE_DIR))
			add_name(page, dir.ino, dir.parent, (struct bytes){0});
}

static int compare_inos(const void *a, const void *b)
{
	const uint64_t *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

static void add_name_cursor(struct page *page, uint64_t dir, uint64_t cookie)
{
	DistributedFs__NameList end = DISTRIBUTED_FS__NAME_LIST__INIT;
	uint8_t image[2 * sizeof(uint64_t)];
	struct writer w;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, dir);
	writer_u64le(&w, cookie);
	end.cursor = (ProtobufCBinaryData){sizeof(image), image};
	add_to_page(page, &end.base);
}

struct names_page {
	struct page *page;
	const DistributedFs__NameSearch *search;
	uint32_t seen_count, found_count;
};

static bool take_name(void *ctx, uint64_t dir, struct bytes name, uint64_t ino)
{
	struct names_page *names = ctx;

	if (names->seen_count++ == PAGE_NAMES ||
	    names->found_count == PAGE_FOUND)
		return false;
	if (bsearch(&ino, names->search->inos, names->search->n_inos,
		    sizeof(ino), compare_inos) != NULL) {
		add_name(names->page, ino, dir, name);
		names->found_count++;
	}
	return true;
}

/* True: the search has ended. */
static bool scan_names(struct page *page,
		       const DistributedFs__NameSearch *search)
{
	struct names_page names = {.page = page, .search = search};
	struct dirent_scan scan = {.only_dir = search->only_dir};
	struct reader r;

	if (scan.only_dir == INODE_ROOT)
		scan.only_dir = root_of(page);
	reader_init(&r, search->cursor.data, search->cursor.len);
	scan.dir = search->cursor.len > 0 ? reader_u64le(&r) : scan.only_dir;
	scan.cookie = reader_u64le(&r);
	if (dirent_scan(page->kv, &scan, take_name, &names))
		return true;
	add_name_cursor(page, scan.dir, scan.cookie);
	return false;
}

enum rfs_err who_find_names(struct request *request, struct kv *kv)
{
	const ProtobufCBinaryData *data = &request->message->data;
	DistributedFs__NameSearch *search = distributed_fs__name_search__unpack(
		NULL, data->len, data->data);
	bool is_last = true;
	struct page page;

	if (search == NULL)
		return RFS_ERR_INVALID;
	begin_page(&page, request, kv, NULL);
	if (search->wants_parents)
		add_parents(&page, search);
	else if (search->n_inos > 0)
		is_last = scan_names(&page, search);
	distributed_fs__name_search__free_unpacked(search, NULL);
	return end_page(&page, is_last);
}
