/* Names in the bucket, below objects.prefix. All numbers have 16 hex digits.
 *
 *	GENERATION/identity			the generation, as text
 *	GENERATION/data/ID-SALT			chunks, end to end
 *	GENERATION/checkpoints/ID-SALT/...	the parts of a checkpoint
 */
#ifndef RAFTFS_PROTO_OBJECT_NAME_H
#define RAFTFS_PROTO_OBJECT_NAME_H

#include <stdbool.h>
#include <stdint.h>

/* No object is larger, before its encryption. */
#define OBJECT_BYTES_MAX (16u << 20)

#define OBJECT_NAME_BYTES	128
#define OBJECT_NAME_IDENTITY	"identity"
#define OBJECT_NAME_DATA	"data/"
#define OBJECT_NAME_CHECKPOINTS "checkpoints/"

/* "GENERATION/" and one of the three above. */
void object_name_in(char name[OBJECT_NAME_BYTES], uint64_t generation,
		    const char *what);
/* The name of a checkpoint ends with a slash. */
void object_name_of(char name[OBJECT_NAME_BYTES], uint64_t generation,
		    bool is_checkpoint, uint64_t id, uint64_t salt);
/* Of a data object, or of a checkpoint or one of its parts. False: it is
 * neither. */
bool object_name_parse(const char *name, uint64_t *id, uint64_t *salt);

/* ObjectsStatus.fault of a node whose store answers, but lacks the identity. */
#define OBJECT_NAME_NO_IDENTITY                                                \
	"this cluster's objects are not below objects.bucket and "             \
	"objects.prefix"

#endif
