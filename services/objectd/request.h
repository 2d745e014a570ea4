/* The object store, and one request to it. s3.h carries out the request. */
#ifndef RAFTFS_SERVICES_OBJECTD_REQUEST_H
#define RAFTFS_SERVICES_OBJECTD_REQUEST_H

#include "services/objectd/document.h"
#include "services/objectd/http.h"
#include "services/objectd/secrets.h"

#define S3_REASON_BYTES SECRETS_FAULT_BYTES
/* The value of the header x-amz-content-sha256. The body needs no SHA-256,
 * because the signed header Content-MD5 protects it. */
#define S3_CONTENT_HASH "UNSIGNED-PAYLOAD"

struct s3 {
	struct ev_loop *loop;
	struct http *http;
	/* The next two fields may change between iterations of the loop. */
	struct config_objects config;
	struct secrets secrets;
	/* The object store's clock minus this host's. It stays 0 until the
	 * object store refuses a request because the two clocks differ too
	 * much. */
	int64_t skew_ns;
	/* Bytes of object data that were received and sent so far, including
	 * those of unfinished requests. */
	uint64_t received_bytes, sent_bytes;
};

enum s3_op { S3_GET, S3_PUT, S3_DELETE, S3_LIST };

/* One request to the object store. The caller sets the fields up to `done`, and
 * zeroes the rest. All pointers are borrowed until done() is called. */
struct s3_request {
	enum s3_op op;
	/* The object's name, without the configured prefix. For LIST, only
	 * names that begin with this text are listed. */
	const char *name;
	const char *after; /* LIST: only names that sort after this name */
	uint64_t offset;   /* GET: the first byte to read */
	size_t bytes;	   /* GET: the most bytes to read; PUT: the size */
	uint8_t *data;	   /* GET: the buffer to fill; PUT: the content */
	uint8_t md5[16];   /* PUT: set by s3_digest() */
	/* For PUT, an input: mark the object as encrypted. For GET, a result:
	 * the object has that mark. */
	bool is_encrypted;
	void (*done)(struct s3_request *request);

	/* results */
	enum rfs_err err;
	char reason[S3_REASON_BYTES];
	long status;	   /* the HTTP status; 0 if there was no answer */
	size_t got_bytes;  /* GET: fewer than `bytes` if the object ends */
	bool is_range;	   /* GET: the answer is not the whole object */
	bool is_versioned; /* DELETE: the bucket keeps the object */
	/* LIST: the names found, relative to the configured prefix */
	struct document document;

	/* private */
	struct s3 *s3;
	struct http_transfer transfer;
	struct curl_slist *headers;
	/* bytes of the object transferred in this attempt */
	uint64_t moved_bytes;
	uint8_t *text; /* a body that is not the object's content */
	size_t text_bytes;
	unsigned int attempts;
	int64_t since_raw_ns;
	ev_timer pause;
};

#endif
