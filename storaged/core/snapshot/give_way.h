/* Decides what the cluster gives up of its past when room is short. STORAGE.md,
 * V13, has the same rules as a table.
 *
 * The caller gathers the facts, does a little of the step that is chosen, and
 * asks again.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_GIVE_WAY_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_GIVE_WAY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The steps are in the order of what they cost. */
enum give_way_step {
	GIVE_WAY_NOTHING,
	/* The window loses trees between others (thinning.h). */
	GIVE_WAY_COARSER,
	/* If it cannot get coarser, the window loses its oldest trees. */
	GIVE_WAY_SHORTER,
	GIVE_WAY_PINS,	      /* all pins end (pins.h) */
	GIVE_WAY_UNDO_POINTS, /* the oldest undo point ends */
};

/* The values are stored in the log and never change. */
enum give_way_cause {
	GIVE_WAY_DATA_DIR = 1,
	GIVE_WAY_CHUNK_DIR = 2,
	/* Data that waits for the object store fills the disk of a cache. */
	GIVE_WAY_UNSENT = 3,
	GIVE_WAY_BUCKET = 4,
	GIVE_WAY_LIMIT = 5, /* the administrator's limit of file data */
	GIVE_WAY_RECORDS = 6,
};

struct give_way_disk {
	uint32_t node;
	enum give_way_cause kind; /* DATA_DIR, CHUNK_DIR or UNSENT */
	uint64_t total_bytes, free_bytes;
	uint64_t reserve_bytes; /* the disk is full if no more is free */
	uint64_t leaving_bytes; /* this much is about to become free */
	/* The bytes that the whole default window takes on this disk. */
	uint64_t past_bytes;
	bool holds_data; /* false on a witness */
	/* For GIVE_WAY_UNSENT: writers wait for uploads. */
	bool slows_writers;
};

enum give_way_writer {
	GIVE_WAY_NO_WRITER,
	GIVE_WAY_WRITER_IS_NEAR, /* a writer has just found little room */
	GIVE_WAY_WRITER_IS_REFUSED,
};

struct give_way_facts {
	const struct give_way_disk *disks;
	size_t disk_count;
	enum give_way_writer writer;
	uint64_t wanted_bytes; /* the room that a refused fallocate needs */

	/* The default window has a tree to lose, if no pin prevents that. */
	bool has_past;
	bool is_pinned; /* a pin keeps the window's oldest tree */
	bool has_undo_point;
	/* This node's disk is full, and an undo point is older than that. */
	bool has_old_undo_point;

	uint64_t data_bytes;  /* file data that only the default window keeps */
	uint64_t limit_bytes; /* of data_bytes; 0 is no limit */
	uint64_t record_bytes; /* metadata of the default window */
	uint64_t map_bytes;    /* the option storage.map */

	bool has_bucket;
	uint64_t present_bytes; /* the data of the present files */
	uint64_t unsent_bytes;	/* all data that the bucket lacks */
	/* The bucket refuses data for lack of room, and what the window has
	 * lately given up is not enough for the unsent data. */
	bool bucket_is_short;
};

struct give_way {
	enum give_way_step step;
	enum give_way_cause cause; /* valid unless the step is NOTHING */
	uint32_t node;		   /* 0 if the cause is not a disk */
	/* A disk is short now, and the past frees room there or has just done
	 * so. A writer that lacks room must wait instead of failing. */
	bool frees_room;
};

struct give_way give_way_choose(const struct give_way_facts *facts);

/* Returns true if so many bytes of the past are worth a writer's wait. */
bool give_way_is_worth(uint64_t past_bytes);

/* Below this much room beyond its reserve, a disk of this size is nearly full.
 * Writes that are under way when others begin to wait must still fit. */
uint64_t give_way_nearly_full_bytes(uint64_t total_bytes);

#endif
