"""refusing.py ADDRESS PORT STORE_PORT FLAG: a relay in front of the test's S3 server.

While the file FLAG exists, it answers each PUT as a bucket at its quota does.
While FLAG.archived exists, it answers each GET of file data as for an archived object.
While FLAG.small exists, it refuses each PUT of 16 MiB or more.
While FLAG.unconfirmed exists, its answers to PUTs lack the ETag.
"""
import http.client
import os
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

ADDRESS, PORT, STORE_PORT, FLAG = sys.argv[1:]
REFUSAL = b'<Error><Code>QuotaExceeded</Code></Error>'
ARCHIVED = b'<Error><Code>InvalidObjectState</Code></Error>'
OWN_HEADERS = ('content-length', 'transfer-encoding', 'connection')


class Relay(BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'

    def answer(self, status: int, headers: list[tuple[str, str]], body: bytes) -> None:
        self.send_response_only(status)
        for name, value in headers:
            if name.lower() not in OWN_HEADERS:
                self.send_header(name, value)
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def relay(self) -> None:
        body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
        if self.command == 'PUT' and os.path.exists(FLAG):
            self.answer(403, [], REFUSAL)
            return
        if self.command == 'GET' and '/data/' in self.path and os.path.exists(FLAG + '.archived'):
            self.answer(403, [], ARCHIVED)
            return
        if len(body) >= 16 << 20 and os.path.exists(FLAG + '.small'):
            self.answer(413, [], b'')
            return
        store = http.client.HTTPConnection(ADDRESS, int(STORE_PORT))
        store.request(self.command, self.path, body or None, dict(self.headers))
        reply = store.getresponse()
        if self.command == 'PUT' and os.path.exists(FLAG + '.unconfirmed'):
            del reply.headers['ETag']
        self.answer(reply.status, reply.getheaders(), reply.read())
        store.close()

    do_GET = do_PUT = do_DELETE = relay


ThreadingHTTPServer((ADDRESS, int(PORT)), Relay).serve_forever()
