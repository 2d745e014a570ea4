/* The server's side of NTS packets, written out byte by byte from RFC 8915. */
#ifndef RAFTFS_TESTS_UNIT_TIMESYNCD_NTSSERVER_H
#define RAFTFS_TESTS_UNIT_TIMESYNCD_NTSSERVER_H

#include "timesyncd/core/nts.h"

/* Fills a session for tests. The key towards the server consists of the byte 1,
 * and the key from it of the byte 2. Cookie k, counted from 1, consists of the
 * byte k. */
void ntsserver_session(struct nts_session *session, uint32_t cookies,
		       size_t cookie_bytes);

/* Makes a request whose unique id consists of the byte `id`, and returns its
 * length. */
size_t ntsserver_ask(struct nts_session *session, uint8_t id,
		     uint8_t packet[NTS_PACKET_BYTES]);

/* Returns the answer to the request `id` at the time unix_ns, with cookies of
 * 100 bytes. The result is in static memory. */
struct bytes ntsserver_answer(uint8_t id, uint32_t cookies, int64_t unix_ns);
struct bytes ntsserver_nak(uint8_t id);

#endif
