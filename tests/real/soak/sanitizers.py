"""Collects the reports of AddressSanitizer, LeakSanitizer and UBSan from all processes of a seed.

The options are in the environment, which daemons, watchers and upgraded mounts inherit. Each process writes a file of
its own, so a report does not depend on where stderr leads. Plain programs ignore all this.
"""
import re
from pathlib import Path

from processes import text_of

REPORTS = "sanitizers"
SUPPRESSIONS = Path(__file__).resolve().parents[2] / "runner/lsan.txt"
LOGS = ("cluster/*/log", "hosts/*/log", "restored/cluster/*/log", "restored/hosts/*/log")


def is_sanitized(program: Path) -> bool:
    return b"__asan_init" in program.read_bytes()


def prepare(directory: Path) -> dict[str, str]:
    """Returns the variables for the environment.

    SIGBUS stays a death by signal, which the soak judges as with plain programs.
    Beside ASan, GCC's UBSan writes to stderr. It then aborts, and ASan reports that at UBSan's log_path.
    """
    (directory / REPORTS).mkdir()
    (directory / REPORTS).chmod(0o1777)
    both = f"log_path='{directory / REPORTS}/report':log_exe_name=1:abort_on_error=1"
    return {"ASAN_OPTIONS": f"{both}:handle_sigbus=0:handle_abort=1:detect_stack_use_after_return=1:"
                            "verify_asan_link_order=0",  # the shim of the wall clock comes first
            "UBSAN_OPTIONS": both,
            "LSAN_OPTIONS": f"suppressions='{SUPPRESSIONS}':print_suppressions=0"}


def is_abort_by_other(report: str) -> bool:
    """Node.crashes() judges the watchdog's SIGABRT. The "address" of a sent signal is the sender's pid."""
    first = re.search(r"==(\d+)==ERROR: (?:AddressSanitizer: ABRT on unknown address (0x\w+))?", report)
    return bool(first and first[2] and int(first[2], 16) & 0xffffffff != int(first[1]))


def reports(directory: Path) -> list[str]:
    """Call it after the end of all processes. UBSan's own line is only in the log of the process."""
    texts = {path: text_of(path) for path in sorted((directory / REPORTS).iterdir())}
    found = [f"{path}:\n{text}" for path, text in texts.items() if not is_abort_by_other(text)]
    for log in sorted(path for pattern in LOGS for path in directory.glob(pattern)):
        found += [f"{log}: {line}" for line in text_of(log).splitlines() if ": runtime error: " in line]
    return found
