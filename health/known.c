/* The conditions under which the fields of a status have a meaning. */
#include "health/known.h"

#include <stddef.h>
#include <string.h>

#include "common/output/json_message.h"
#include "health/roles.h"

static bool is(const char *text, const char *word)
{
	return text != NULL && strcmp(text, word) == 0;
}

static bool is_bounded(const char *quality)
{
	return is(quality, "SYNCED") || is(quality, "HOLDOVER");
}

bool known_bound(const DistributedFs__TimesyncStatus *clock)
{
	return clock != NULL && is_bounded(clock->quality) &&
	       !is(clock->utc_quality, "UNSYNCED");
}

bool known_delay(const DistributedFs__TimesyncPeer *peer)
{
	return peer->delay_ns > 0 || peer->points > 0;
}

/* Before the first answer, drift_ppb is a value that an earlier run saved. */
bool known_drift(const DistributedFs__TimesyncPeer *peer)
{
	return peer->age_ns >= 0 && (peer->drift_ppb != 0 || peer->points > 1);
}

static bool is_part_of_bound(const char *field)
{
	return strncmp(field, "part_", strlen("part_")) == 0;
}

static enum known known_if(bool is_known)
{
	return is_known ? KNOWN_VALUE : KNOWN_NOTHING;
}

static enum known bounded_if(bool has_bound)
{
	return has_bound ? KNOWN_VALUE : KNOWN_UNBOUNDED;
}

static enum known of_clock(const DistributedFs__TimesyncStatus *clock,
			   const char *field)
{
	if (is(field, "bound_ns"))
		return bounded_if(known_bound(clock));
	if (is(field, "timeline_bound_ns"))
		return bounded_if(is_bounded(clock->timeline_quality));
	if (is_part_of_bound(field))
		return known_if(known_bound(clock));
	if (is(field, "drift_ppb"))
		return known_if(is_bounded(clock->quality));
	if (is(field, "stratum"))
		return known_if(clock->stratum != 0);
	if (is(field, "epoch"))
		return known_if(clock->epoch != 0);
	return KNOWN_VALUE;
}

static enum known of_clock_peer(const DistributedFs__TimesyncPeer *peer,
				const char *field)
{
	if (is(field, "offset_ns"))
		return known_if(peer->claims);
	if (is(field, "delay_ns") || is(field, "jitter_ns"))
		return known_if(known_delay(peer));
	if (is(field, "drift_ppb"))
		return known_if(known_drift(peer));
	if (is(field, "floor_ns"))
		return known_if(peer->floor_ns > 0);
	if (is(field, "tcp_rtt_ns"))
		return known_if(peer->tcp_rtt_ns > 0);
	return KNOWN_VALUE;
}

static enum known of_raft(const DistributedFs__RaftStatus *raft,
			  const char *field)
{
	if (is(field, "rtt_quorum_ns"))
		return known_if(raft->rtt_quorum_ns > 0);
	if (is(field, "leader_silence_ns"))
		return known_if(raft->leader_silence_ns > 0);
	if (is(field, "heartbeat_ns"))
		return known_if(raft->heartbeat_ns > 0);
	if (is(field, "fsync_p50_ns") || is(field, "fsync_p99_ns"))
		return known_if(raft->fsync_p99_ns > 0);
	return KNOWN_VALUE;
}

static enum known of_raft_peer(const DistributedFs__RaftPeer *peer,
			       const char *field)
{
	if (is(field, "rtt_ns"))
		return known_if(peer->rtt_ns > 0);
	if (is(field, "disk_ns"))
		return known_if(peer->disk_ns > 0);
	if (is(field, "match_index"))
		return known_if(peer->match_index > 0);
	return KNOWN_VALUE;
}

/* Only the leader reports file time. */
static enum known of_storage(const DistributedFs__StorageStatus *storage,
			     const char *field)
{
	if (is(field, "file_time_ahead_ns"))
		return known_if(storage->file_time_ns != 0);
	if (is(field, "file_time_error_ns"))
		return storage->file_time_ns == 0
			       ? KNOWN_NOTHING
			       : bounded_if(storage->file_time_error_ns > 0);
	if (is(field, "free_bytes"))
		return known_if(!roles_lacks_chunk_disk(storage));
	return KNOWN_VALUE;
}

static enum known of_scrub(const DistributedFs__ScrubPass *scrub,
			   const char *field)
{
	if (is(field, "age_ns") || is(field, "took_ns") ||
	    is(field, "last_bad"))
		return known_if(scrub->has_ended);
	return KNOWN_VALUE;
}

/* A file system without a limit of inodes reports 0 of 0. */
static enum known of_supply(const DistributedFs__DiskSupply *supply,
			    const char *field)
{
	return known_if(!is(field, "remaining") || supply->capacity > 0);
}

enum known known_field(const ProtobufCMessage *message, const char *field)
{
	const ProtobufCMessageDescriptor *type = message->descriptor;
	const void *status = message;

	if (type == &distributed_fs__timesync_status__descriptor)
		return of_clock(status, field);
	if (type == &distributed_fs__timesync_peer__descriptor)
		return of_clock_peer(status, field);
	if (type == &distributed_fs__raft_status__descriptor)
		return of_raft(status, field);
	if (type == &distributed_fs__raft_peer__descriptor)
		return of_raft_peer(status, field);
	if (type == &distributed_fs__storage_status__descriptor)
		return of_storage(status, field);
	if (type == &distributed_fs__scrub_pass__descriptor)
		return of_scrub(status, field);
	if (type == &distributed_fs__disk_supply__descriptor)
		return of_supply(status, field);
	return KNOWN_VALUE;
}

static bool is_missing_bound(const ProtobufCMessage *message, const char *field)
{
	const enum known known = known_field(message, field);

	return known == KNOWN_UNBOUNDED ||
	       (known == KNOWN_NOTHING && is_part_of_bound(field));
}

void known_clock_json(struct json *json, const char *key,
		      const DistributedFs__TimesyncStatus *clock)
{
	json_message_with_nulls(json, key, (const ProtobufCMessage *)clock,
				is_missing_bound);
}
