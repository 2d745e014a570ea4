/* Helpers with which BPF programs declare the maps of bpf/traced.h, and find or
 * create their rows. */
#ifndef RAFTFS_BPF_TRACED_BPF_H
#define RAFTFS_BPF_TRACED_BPF_H

#include <linux/bpf.h>

#include <bpf/bpf_helpers.h>

#include "bpf/traced.h"

#define MAP(name, kind, rows, key_type, value_type)                            \
	struct {                                                               \
		__uint(type, BPF_MAP_TYPE_##kind);                             \
		__uint(max_entries, rows);                                     \
		__type(key, key_type);                                         \
		__type(value, value_type);                                     \
	} name SEC(".maps")

/* Returns the row of `key`. A missing row is created as a copy of *zero.
 * Returns NULL if the map is full. */
static __always_inline void *row_of(void *map, const void *key,
				    const void *zero)
{
	void *row = bpf_map_lookup_elem(map, key);

	if (row)
		return row;
	bpf_map_update_elem(map, key, zero, BPF_NOEXIST);
	return bpf_map_lookup_elem(map, key);
}

#endif
