/* Helpers for sockets: parsing addresses, connecting, listening, and watching
 * TCP connections. No function here looks up a host name. */
#ifndef RAFTFS_PROTO_ADDRESS_H
#define RAFTFS_PROTO_ADDRESS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/un.h>

#define ADDRESS_BACKLOG 128

/* Parses a numeric IPv4 or IPv6 address into *where, and sets *bytes to its
 * length. Returns false if `text` is neither. */
bool address_parse(const char *text, uint16_t port,
		   struct sockaddr_storage *where, socklen_t *bytes);

/* Splits `text` into host and port. The text is "HOST", "HOST:PORT",
 * "[IPV6]:PORT" or a bare IPv6 address; HOST may be a name. The host is
 * normalized by host_canonical(). Returns false, and writes nothing, if the
 * text is malformed or its host does not fit. */
bool address_split(const char *text, uint16_t default_port, char *host,
		   size_t host_bytes, uint16_t *port);

/* Writes an IPv4 or IPv6 address as text, without its port. `text` must have
 * room for 46 bytes. */
void address_text(const struct sockaddr *where, char *text);

/* Like address_text(), for a socket's peer; "" if unknown. An IPv4 address
 * never appears in its IPv6-mapped form. */
void address_of_peer(int fd, char *text);

/* Returns false and sets errno if the path is too long. */
bool address_unix(const char *path, struct sockaddr_un *where);

/* Connect a non-blocking unix stream socket, without waiting. Returns -1 and
 * sets errno if nobody listens there, or if too many connections wait to be
 * accepted. */
int address_connect(const char *path);

/* Writes the name of the program at the other end of the unix socket `fd`, as
 * that program gave it in address_connect(). Writes "" if the peer connected in
 * another way. This works also where /proc hides the process. */
void address_peer_program(int fd, char *name, size_t size);

/* Like bind(2), but also accepts an address that this host does not have yet,
 * as happens at boot. That case is logged, and the socket works once the
 * address is there. Returns -1 and sets errno on failure. */
int address_bind(int fd, const struct sockaddr_storage *where, socklen_t bytes);

/* Returns a non-blocking TCP socket that listens at the address `text` and
 * `port`. It is bound with address_bind(). Returns -1 and sets errno on
 * failure. */
int address_listen(const char *text, uint16_t port);

/* Make a TCP connection fail 5 s after its peer vanished, also when nothing is
 * being sent. */
void address_notice_silence(int fd);

/* If `excuses` is true, suspends the 5 s timeout that address_notice_silence()
 * has set; if false, restores it. The timeout is too short for a slow link,
 * where acknowledgements and retransmissions wait behind data that keeps
 * arriving. */
void address_excuse_delay(int fd, bool excuses);

/* Sets the limit of address_notice_silence() to limit_ms; 0 restores the 5
 * s. */
void address_limit_silence(int fd, int limit_ms);

/* Returns true if the peer's host has acknowledged data or a keep-alive probe
 * in the last 5 s. */
bool address_is_answered(int fd);

/* Returns true if data was sent in the last 30 s, and queues add 100 ms or more
 * to its round trip. */
bool address_is_queued(int fd);

/* Returns the number of TCP segments with data that the socket has received. It
 * includes segments behind a lost one, which read(2) does not return yet. The
 * count wraps around. */
uint32_t address_segments_received(int fd);

/* Returns true if TCP has sent the same data three times without an
 * acknowledgement. This points to the network, because the peer's kernel
 * acknowledges data even if the peer's process hangs. */
bool address_loses_packets(int fd);

/* Sets the socket's TCP congestion control to `to`, if it is now `from` and the
 * peer is on a LAN. Returns false if nothing was changed. */
bool address_swap_congestion(int fd, const char *from, const char *to);

#endif
