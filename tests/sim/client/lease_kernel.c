/* One item for each inode that was ever told, and one for each place. */
#include "tests/sim/client/lease_kernel.h"

#include <stdlib.h>

#include "common/check.h"

uint64_t lease_kernel_dir(const struct lease_kernel *kernel, uint32_t dir)
{
	return kernel->remote && dir == 0 ? INODE_ROOT
					  : kernel->truth->dirs[dir];
}

uint64_t lease_kernel_true_ino(const struct lease_kernel *kernel, uint64_t ino)
{
	return kernel->remote && ino == INODE_ROOT ? kernel->truth->dirs[0]
						   : ino;
}

static const struct lease_attr *if_valid(const struct lease_kernel *kernel,
					 const struct lease_kernel_item *item)
{
	return item != NULL && item->until_raw_ns != 0 &&
			       port_raw_ns(kernel->port) < item->until_raw_ns
		       ? &item->attr
		       : NULL;
}

const struct lease_attr *lease_kernel_attr(const struct lease_kernel *kernel,
					   uint64_t ino)
{
	return if_valid(kernel, table_find(&kernel->inodes, ino));
}

const struct lease_attr *lease_kernel_name(const struct lease_kernel *kernel,
					   uint32_t place)
{
	return if_valid(kernel, &kernel->names[place]);
}

static struct lease_kernel_item *need_inode(struct lease_kernel *kernel,
					    uint64_t ino)
{
	struct lease_kernel_item *item = table_find(&kernel->inodes, ino);

	if (item != NULL)
		return item;
	item = calloc(1, sizeof(*item));
	CHECK(item != NULL);
	item->attr.ino = ino;
	CHECK(table_add(&kernel->inodes, item, &item->link, &item->attr.ino));
	return item;
}

static void drop(struct lease_kernel *kernel, struct lease_kernel_item *item)
{
	item->until_raw_ns = 0;
	item->stamp = ++kernel->stamp;
}

static void take(struct lease_kernel *kernel, struct lease_kernel_item *item,
		 const struct lease_attr *attr, int64_t timeout_ns)
{
	drop(kernel, item);
	item->attr = *attr;
	if (timeout_ns > 0)
		item->until_raw_ns = port_raw_ns(kernel->port) +
				     port_timer_ns(kernel->port, timeout_ns);
}

void lease_kernel_take_attr(struct lease_kernel *kernel, uint64_t stamp,
			    const struct lease_attr *attr, int64_t timeout_ns)
{
	struct lease_kernel_item *item = need_inode(kernel, attr->ino);

	if (item->stamp <= stamp)
		take(kernel, item, attr, timeout_ns);
}

/* Without the directory's lock, a LOOKUP can only renew a name that exists. */
void lease_kernel_take_name(struct lease_kernel *kernel, uint64_t stamp,
			    uint32_t place, uint64_t ino, int64_t timeout_ns)
{
	struct lease_kernel_item *name = &kernel->names[place];

	if (name->stamp > stamp)
		return;
	if (kernel->is_locked[place / LEASE_NAMES] &&
	    (ino == 0 || ino != name->attr.ino))
		lease_kernel_drop_name(kernel, place);
	else
		take(kernel, name, &(struct lease_attr){.ino = ino},
		     timeout_ns);
}

void lease_kernel_drop_attr(struct lease_kernel *kernel, uint64_t ino)
{
	drop(kernel, need_inode(kernel, ino));
}

void lease_kernel_drop_name(struct lease_kernel *kernel, uint32_t place)
{
	take(kernel, &kernel->names[place], &(struct lease_attr){.ino = 0}, 0);
}

void lease_kernel_move(struct lease_kernel *kernel, uint32_t from, uint32_t to,
		       bool exchange)
{
	const struct lease_kernel_item replaced = kernel->names[to];

	kernel->names[to] = kernel->names[from];
	kernel->names[from] = replaced;
	kernel->names[from].stamp = kernel->names[to].stamp = ++kernel->stamp;
	if (!exchange)
		lease_kernel_drop_name(kernel, from);
}

static void check_names(const struct lease_kernel *kernel)
{
	const struct lease_truth *truth = kernel->truth;

	for (uint32_t place = 0; place < LEASE_PLACES; place++) {
		const uint64_t dir =
			lease_kernel_dir(kernel, place / LEASE_NAMES);
		const struct lease_attr *name =
			lease_kernel_name(kernel, place);

		if (name != NULL && lease_kernel_attr(kernel, dir) != NULL &&
		    !lease_truth_had_name(truth, place, name->ino,
					  truth->index))
			world_violate(truth->world, 0, "stale-kernel",
				      "%s takes %ju/%s for inode %ju",
				      kernel->name, (uintmax_t)dir,
				      lease_truth_name(place),
				      (uintmax_t)name->ino);
	}
}

/* A holder answers its programs before the cluster has their changes. */
void lease_kernel_check(struct lease_kernel *kernel, uint64_t session)
{
	struct lease_truth *truth = kernel->truth;
	struct lease_kernel_item *item;

	table_for_each (&kernel->inodes, item) {
		const uint64_t ino =
			lease_kernel_true_ino(kernel, item->attr.ino);

		if (if_valid(kernel, item) == NULL)
			continue;
		const bool is_held = lease_truth_is_held(truth, ino, session);

		if (is_held ||
		    !lease_truth_had_version(truth, ino, item->attr.version,
					     truth->index))
			world_violate(
				truth->world, 0, "stale-kernel",
				"%s has version %ju of inode %ju, which "
				"is %s",
				kernel->name, (uintmax_t)item->attr.version,
				(uintmax_t)ino, is_held ? "held" : "changed");
	}
	check_names(kernel);
}
