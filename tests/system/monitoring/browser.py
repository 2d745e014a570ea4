"""Drives headless Chromium by the DevTools protocol, over two pipes.

    browser.py URL FILE.png WIDTH light|dark     a picture of the status page
"""
import base64
import contextlib
import json
import os
import signal
import subprocess
import sys
import tempfile
import time

WAIT_S = 240  # for a busy host
FLAGS = """--headless --disable-gpu --disable-quic --no-first-run --disable-sync
    --disable-background-networking --disable-component-update --no-proxy-server
    --disable-dev-shm-usage --hide-scrollbars --remote-debugging-pipe""".split()
# The picture hides each node's address and release, so that it stays true in later releases.
HIDE_RELEASES = """document.adoptedStyleSheets = [new CSSStyleSheet()];
    document.adoptedStyleSheets[0].replaceSync("#nodes .row small { display: none }")"""


class Tab:
    def __init__(self, process):
        self.process = process
        self.unread = b""
        self.events = []
        self.session = {}
        target = self.call("Target.createTarget", url="about:blank")
        self.session = self.call("Target.attachToTarget", flatten=True, **target)
        for domain in "Runtime", "Log", "Network", "Page":
            self.call(f"{domain}.enable")

    def receive(self):
        while b"\0" not in self.unread:
            more = self.process.stdout.read1()
            if not more:
                raise EOFError("Chromium has ended")
            self.unread += more
        text, self.unread = self.unread.split(b"\0", 1)
        return json.loads(text)

    def call(self, method, **params):
        request = {"id": 1, "method": method, "params": params, **self.session}
        self.process.stdin.write(json.dumps(request).encode() + b"\0")
        self.process.stdin.flush()
        while "id" not in (message := self.receive()):
            self.events.append(message)
        if "error" in message:
            raise RuntimeError(f"{method}: {message['error']}")
        return message["result"]

    def seen(self, method):
        return [event["params"] for event in self.events if event["method"] == method]

    def open(self, url):
        """Chromium cancels requests when an interface changes, as it does in a new namespace."""
        for _ in range(10):
            self.events.clear()
            self.load(url)
            if not self.seen("Network.loadingFailed"):
                return
        raise RuntimeError(f"{url}: {self.seen('Network.loadingFailed')}")

    def load(self, url):
        self.call("Page.navigate", url=url)
        while all(event["frame"]["url"] == "about:blank" for event in self.seen("Page.frameNavigated")):
            self.events.append(self.receive())
        self.becomes("document.readyState == 'complete'")

    def value(self, expression):
        """None if the expression throws."""
        reply = self.call("Runtime.evaluate", expression=expression, returnByValue=True, awaitPromise=True)
        return None if "exceptionDetails" in reply else reply["result"].get("value")

    def becomes(self, condition):
        end = time.monotonic() + WAIT_S
        while not self.value(condition):
            if time.monotonic() > end:
                print(self.value("document.body.innerText"))
                return False
            time.sleep(0.1)
        return True

    def emulate(self, width, scheme):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=700, deviceScaleFactor=1,
                  mobile=width < 600)
        self.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])

    def picture(self):
        size = self.call("Page.getLayoutMetrics")["cssContentSize"]
        reply = self.call("Page.captureScreenshot", captureBeyondViewport=True, clip={**size, "scale": 1})
        return base64.b64decode(reply["data"])


@contextlib.contextmanager
def new_tab():
    flags = FLAGS + (["--no-sandbox"] if os.geteuid() == 0 else [])
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as home:
        # Chromium reads descriptor 3 and writes to 4.
        command = ["sh", "-c", 'exec chromium "$@" 3<&0 4>&1 </dev/null >&2', "-", f"--user-data-dir={home}"]
        with subprocess.Popen(command + flags, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              env={**os.environ, "HOME": home, "TMPDIR": home}, start_new_session=True) as process:
            try:
                yield Tab(process)
            finally:
                os.killpg(process.pid, signal.SIGKILL)


def save_picture(url, path, width, scheme):
    with new_tab() as tab:
        tab.emulate(int(width), scheme)
        tab.open(url)
        if not tab.becomes("document.querySelector('svg') !== null"):
            sys.exit(f"{url} shows no charts")
        tab.value(HIDE_RELEASES)
        with open(path, "wb") as out:
            out.write(tab.picture())


if __name__ == "__main__":
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    save_picture(*sys.argv[1:])
