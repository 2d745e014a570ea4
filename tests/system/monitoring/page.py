"""What a visitor of n1's status page sees; run by page_test.sh.

    page.py PID_OF_N1 PID_OF_N3 COMMAND_THAT_WRITES...
"""
import os
import signal
import subprocess
import sys

import browser

URL = "http://127.0.0.1:7103/"
ORDER = ["healthy", "Capacity[0-9.]+..iB free", "Copies3 of 3", "Last scrub", "Last backupnever", "Throughput",
         "Latency", "Clients[0-9]", "Volumes0", "Quotas1.*1 of 10 files",
         "Snapshots1.*Windowthe last [0-9]+.(s|min), set to 7.d", "Clocks", "Raft"]
# The page has three bounds in a legend, and the same three on the cards.
ONE_BOUND = r"""((all) => all.length === 6 && `${all.slice(0, 3)}` === `${all.slice(3)}`)(
    document.body.innerText.match(/(?<=(n[1-3]|synced) )± [0-9.]+\s.?s/g))"""
# Draws the page again, with markup and a very long word in every text.
WITH_MARKUP = """(async () => {
    const text = await (await fetch("page.json")).text();
    const data = JSON.parse(text, (key, value) =>
        typeof value === "string" && key !== "self" ? "<b>" + "w".repeat(200) : value);
    (await import("./page.js")).show(data);
    return !document.querySelector("b") && document.body.innerText.includes("<b>") &&
        document.documentElement.scrollWidth <= 360;
})()"""
# Draws it with a notice before a warning, both of n1.
NOTICE_FIRST = """(async () => {
    const data = await (await fetch("page.json")).json();
    data.faults = ["notice", "warning"].map((severity) => ({node: "n1", severity}));
    (await import("./page.js")).show(data);
    return document.querySelector("#nodes .card").classList.contains("warning");
})()"""
# Draws it with n3 as a witness, and one copy of old data.
WITH_WITNESS = """(async () => {
    const data = await (await fetch("page.json")).json();
    data.nodes.find((node) => node.name === "n3").member_role = "witness";
    data.fullest = "n1";
    data.one_copy = "n2 has not caught up";
    data.one_copy_effect = "some data may have only one copy";
    data.writes_stopped = "n1 is full";
    (await import("./page.js")).show(data);
    const says = (id, pattern) => pattern.test(document.getElementById(id).textContent);
    return says("capacity", /The witness n3 can take [0-9]/) && !says("capacity", /n3[0-9]+ %/) &&
        says("capacity", /ENOSPC: n1 is full/) &&
        says("safety", /Copies2 of 2some data may have only one copy: n2/) && says("nodes", /n3[a-z]+witness/);
})()"""


def ok(what, held):
    print("ok:" if held else "not ok:", what, flush=True)


def count(selector, pattern="^"):
    return f"[...document.querySelectorAll('{selector}')].filter(e => /{pattern}/s.test(e.textContent)).length"


def check_healthy(tab, write):
    ok("the cluster is healthy", tab.becomes(count("#verdict .good", "healthy")))
    ok("one of three nodes leads, and shows the state of its lease", tab.becomes(
        f"{count('#nodes .badge', 'follower')} == 2 && {count('#nodes .card', 'leader.*Lease(valid|idle)')} == 1"))
    ok("files come before clocks and Raft", tab.becomes(count("body", ".*".join(ORDER))))
    ok("a bar shows the capacity", tab.becomes("document.querySelector('#capacity .bar i').clientWidth > 0"))
    ok("nothing is unknown, all sizes are binary, and no store is mentioned",
       tab.becomes(f"!{count('main dd, .value', 'unknown')} && !{count('main', r'Object|[0-9].[kMGT]B')}"))
    ok("a witness is neither capacity nor a copy", tab.becomes(WITH_WITNESS))
    ok("each node has one bound", tab.becomes(ONE_BOUND))
    ok("both peers have a round trip", tab.becomes(count("figure", "Round trip.*n2 [0-9].*n3 [0-9]")))
    with subprocess.Popen(["sh", "-c", 'while sleep 0.1; do "$@"; done >&2', "-", *write]) as writer:
        try:
            ok("writes to another node appear as throughput, requests and latency",
               tab.becomes(f"{count('#load figure', 'write [0.]*[1-9]')} == 3"))
        finally:
            writer.terminate()


def check_fault(tab):
    ok("a stopped node is a fault with code, effect and next step",
       tab.becomes(count("#faults details", "NODE_(DOWN|SILENT).*n3.*Effect.+Next.")))
    ok("its card says so", tab.becomes(count("#nodes .card", "^n3no answer")))
    ok("its copy does not count", tab.becomes(count("#safety .card", "Copies2 of 3.*n3")))
    ok("a notice does not hide a warning on a card", tab.becomes(NOTICE_FIRST))
    ok("the history has it", tab.becomes(count("#history li", "NODE_(DOWN|SILENT).*n3.*continues")))


def check_phone(tab):
    background = "getComputedStyle(document.body).backgroundColor"
    light = tab.value(background)
    tab.emulate(360, "dark")
    ok("the colours follow the system", tab.becomes(f"{background} != '{light}'"))
    ok("the page fits a phone", tab.becomes("document.documentElement.scrollWidth == 360"))
    ok("markup in texts stays text, and long words wrap", tab.becomes(WITH_MARKUP))


def check_contained(tab):
    urls = [event["request"]["url"] for event in tab.seen("Network.requestWillBeSent")]
    ok("it loads nothing from elsewhere", urls and all(url.startswith((URL, "data:")) for url in urls))
    errors = tab.seen("Runtime.exceptionThrown") + [
        event for event in tab.seen("Log.entryAdded") if event["entry"]["source"] in ("security", "rendering")
        and event["entry"]["level"] == "error"]
    ok(f"the browser reports no error {errors or ''}", not errors)


def main(n1, n3, *write):
    with browser.new_tab() as tab:
        tab.emulate(1200, "light")
        tab.open(URL)
        check_healthy(tab, write)
        os.kill(int(n3), signal.SIGTERM)
        check_fault(tab)
        check_phone(tab)
        check_contained(tab)
        os.kill(int(n1), signal.SIGTERM)
        ok("when its node stops, the page marks its values as old",
           tab.becomes(f"{count('#verdict', 'no answer')} && {count('main.stale')}"))


if __name__ == "__main__":
    main(*sys.argv[1:])
