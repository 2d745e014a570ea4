#!/usr/bin/env python3
"""`objectd_faults.py CONF` gives raftfs-objectd the answers that a real store
seldom gives. The mock listens on 127.0.0.1:9000 and follows a script.
With a certificate and its key as further arguments, it plays the first case by TLS."""
import calendar
import hashlib
import hmac
import re
import socket
import ssl
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from email.message import Message
from email.utils import formatdate
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from objectd_calls import CORRUPT, DELETE, GET, INVALID, IO, LIST, NOENT, Client, expect

Answer = tuple[int, dict[str, str], bytes]
CONTENT = bytes(range(256)) * 1024
ETAG = {"ETag": f'"{hashlib.md5(CONTENT).hexdigest()}"'}
RANGE: Answer = (206, {"Content-Range": f"bytes 10-19/{len(CONTENT)}"}, CONTENT[10:20])
script: list[Answer] = []
seen: list[tuple[str, Message]] = []
may_answer_puts = threading.Event()


class Mock(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        seen.append((self.path, self.headers))
        if self.is_signed():
            self.answer(script.pop(0) if len(script) > 1 else script[0])
        else:
            self.answer(error(403, "SignatureDoesNotMatch"))

    do_DELETE = do_GET

    def do_PUT(self) -> None:
        if "Expect" in self.headers:
            self.wfile.write(b"HTTP/1.1 100 Continue\r\n\r\n")
        self.rfile.read(int(self.headers["Content-Length"]))
        may_answer_puts.wait()
        self.do_GET()

    def is_signed(self) -> bool:
        """libcurl's signatures pass this check, so it can judge objectd's own."""
        scope, names, signature = re.findall(
            r"=id/(.*), ?SignedHeaders=(.*), ?Signature=(.*)", self.headers["Authorization"])[0]
        path, _, query = self.path.partition("?")
        lines = [f"{name}:{','.join(self.headers.get_all(name, []))}"
                 for name in sorted(names.split(";"))]
        request = "\n".join([self.command, path, query, *lines, "", names,
                             self.headers["x-amz-content-sha256"]])
        text = "\n".join(["AWS4-HMAC-SHA256", self.headers["x-amz-date"], scope,
                          hashlib.sha256(request.encode()).hexdigest()])
        key = b"AWS4the-secret"
        for step in [*scope.split("/"), text]:
            key = hmac.digest(key, step.encode(), "sha256")
        return (bool(key.hex() == signature) and "x-amz-security-token" in names
                and "/eu-north-1/" in scope)  # objects.region of the test

    def answer(self, answer: Answer) -> None:
        status, headers, body = answer
        self.send_response_only(status)
        for name, value in ({"Content-Length": str(len(body))} | headers).items():
            self.send_header(name, value)
        try:
            self.end_headers()
            self.wfile.write(body)
        except ConnectionError:
            pass  # objectd has read enough


def play(*answers: Answer) -> None:
    script[:] = answers
    seen.clear()


def error(status: int, code: str, more: str = "") -> Answer:
    body = f"<Error><Code>{code}</Code><Message>the-secret</Message>{more}</Error>"
    return status, {}, body.encode()


def page(names: list[str], token: str = "") -> Answer:
    keys = "".join(f"<Contents><Key>{name}</Key></Contents>" for name in names)
    return 200, {}, (
        f"<ListBucketResult><IsTruncated>{'true' if token else 'false'}</IsTruncated>"
        f"<NextContinuationToken>{token}</NextContinuationToken>{keys}</ListBucketResult>"
    ).encode()


def passing_faults_are_retried(client: Client) -> None:
    cut: Answer = (206, RANGE[1] | {"Content-Length": "10"}, b"short")
    play(error(503, "SlowDown"), (500, {}, b""), cut, RANGE)
    assert expect(client.call(GET, "a", 10, 10)).data == CONTENT[10:20]
    assert len(seen) == 4 and seen[0][0] == "/bucket/pre/fix/a"


def only_no_such_key_means_missing(client: Client) -> None:
    play(error(404, "NoSuchKey"))
    expect(client.call(GET, "a", 10, 10), NOENT)
    expect(client.call(DELETE, "a"))
    of_proxy: Answer = (404, {}, b"<html>Not found</html>")
    for answer in (error(404, "NoSuchBucket"), error(403, "AccessDenied"), of_proxy):
        play(answer)
        assert "secret" not in expect(client.call(GET, "a", 10, 10), IO).reason
        expect(client.call(DELETE, "a"), IO)


def an_upload_needs_its_checksum_confirmed(client: Client) -> None:
    play((200, ETAG, error(200, "InternalError")[2]), (200, ETAG, b""))
    expect(client.put("a", CONTENT))
    assert len(seen) == 2
    assert "content-md5" in seen[0][1]["authorization"]
    expect(client.put("a", CONTENT[1:]), IO)


def an_ignored_range_is_cut_out(client: Client) -> None:
    play((200, ETAG, CONTENT))
    assert expect(client.call(GET, "a", 70001, 99999)).data == CONTENT[70001:170000]
    expect(client.call(GET, "a", len(CONTENT) - 1, 2), CORRUPT)


def other_bytes_are_not_taken_for_the_range(client: Client) -> None:
    play(RANGE)
    expect(client.call(GET, "a", 11, 10), IO)
    expect(client.call(GET, "a", 10, 11), IO)
    play((200, {}, b"<html>Please log in</html>"))
    expect(client.call(GET, "a", 0, 10), IO)


def an_encrypted_object_needs_the_key(client: Client) -> None:
    play((206, RANGE[1] | {"x-amz-meta-raftfs-cipher": "1"}, RANGE[2]))
    assert "encryption_key" in expect(client.call(GET, "a", 10, 10), CORRUPT).reason


def a_listing_passes_empty_pages(client: Client) -> None:
    play(page([], "t/1="), page(["pre/fix/g/", "pre/fix/g/b&amp;"], "t2"))
    reply = expect(client.call(LIST, "g/", after="g/a b"))
    assert reply.names == ["g/b&"] and reply.has_more
    query = "list-type=2&max-keys=1000&prefix=pre%2Ffix%2Fg%2F"
    assert [path for path, _ in seen] == [
        f"/bucket?{query}&start-after=pre%2Ffix%2Fg%2Fa%20b",
        f"/bucket?continuation-token=t%2F1%3D&{query}"]


def a_broken_listing_is_not_an_empty_one(client: Client) -> None:
    for body in (b"", page(["pre/fix/a"])[2][:-5], b" " * (5 << 20) + page([])[2]):
        play((200, {}, body))
        expect(client.call(LIST, ""), IO)


def a_redirect_is_reported_with_its_region(client: Client) -> None:
    play((307, {"Location": "/elsewhere", "x-amz-bucket-region": "eu-west-1"}, b""))
    assert "eu-west-1" in expect(client.call(GET, "a", 0, 1), IO).reason
    assert len(seen) == 1


def bad_calls_do_not_reach_the_store(client: Client) -> None:
    play(RANGE)
    for name in ("", "../a", "a//b", "a?acl"):
        expect(client.call(DELETE, name), INVALID)
    for offset, size in ((0, 0), (0, 4 << 20), (2**64 - 1, 2)):
        expect(client.call(GET, "a", offset, size), INVALID)
    assert not seen


def reads_do_not_wait_for_uploads(client: Client) -> None:
    play(RANGE, (200, ETAG, b""))
    may_answer_puts.clear()
    for _ in range(40):
        client.send_put("a", CONTENT)
    assert expect(client.call(GET, "a", 10, 10)).data == RANGE[2]
    may_answer_puts.set()
    for _ in range(40):
        expect(client.receive())


def a_skewed_clock_is_corrected(client: Client) -> None:
    theirs = time.time() + 7200
    play((403, {"Date": formatdate(theirs, usegmt=True)},
          error(403, "RequestTimeTooSkewed")[2]), RANGE)
    expect(client.call(GET, "a", 10, 10))
    dates: list[str] = seen[1][1].get_all("X-Amz-Date", [])
    assert len(dates) == 1, dates
    assert abs(calendar.timegm(time.strptime(dates[0], "%Y%m%dT%H%M%SZ")) - theirs) < 900
    a_listing_passes_empty_pages(client)
    an_upload_needs_its_checksum_confirmed(client)


def an_error_has_the_words_of_the_store(client: Client) -> None:
    for body, words in (
            (b"<Error><Message>pay\n  &amp; retry, the-secret</Message></Error>", "pay & retry, **********"),
            (b"<html>\r\n<head><title>No entry</title></head><hr>", "No entry"),
            (b"plain\x1b\xff\n", "plain ?")):
        play((403, {}, body))
        assert expect(client.put("a", CONTENT), IO).reason.endswith(f"the store says: {words}")


CASES: list[Callable[[Client], None]] = [
    passing_faults_are_retried, only_no_such_key_means_missing,
    an_upload_needs_its_checksum_confirmed, an_ignored_range_is_cut_out,
    other_bytes_are_not_taken_for_the_range, an_encrypted_object_needs_the_key,
    a_listing_passes_empty_pages, a_broken_listing_is_not_an_empty_one,
    a_redirect_is_reported_with_its_region, bad_calls_do_not_reach_the_store,
    an_error_has_the_words_of_the_store, reads_do_not_wait_for_uploads, a_skewed_clock_is_corrected]


def main() -> None:
    server = ThreadingHTTPServer(("127.0.0.1", 9000), Mock)
    uses_tls = len(sys.argv) > 2
    if uses_tls:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(sys.argv[2], sys.argv[3])
        server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    may_answer_puts.set()
    ours, theirs = socket.socketpair()
    fd = theirs.fileno()
    objectd = subprocess.Popen(["raftfs-objectd", "-c", sys.argv[1], "--serve-fd", str(fd)],
                               pass_fds=[fd])
    theirs.close()
    client = Client(ours)
    for case in CASES[:1] if uses_tls else CASES:
        case(client)
        print("passed:", case.__name__, file=sys.stderr)
    ours.shutdown(socket.SHUT_RDWR)
    assert objectd.wait(60) == 0


if __name__ == "__main__":
    main()
