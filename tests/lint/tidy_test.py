#!/usr/bin/env python3
"""tidy.py, run over small trees made for it: what it reports, and what not."""
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

TIDY = os.path.join(os.path.dirname(os.path.abspath(__file__)), "tidy.py")
TABLE = """| Folder | may include | what it is |
|---|---|---|
| `low` | | helpers |
| `low/core` | | decisions |
| `high` | `low` | programs |
"""


def tidy(files):
    """The findings for a tree of these files, as (path, reason)."""
    with tempfile.TemporaryDirectory() as top:
        tree = {"docs/internals/ARCHITECTURE.md": TABLE,
                **{path: "/* A part. */\n" + text
                   for path, text in files.items()}}
        for path, text in tree.items():
            os.makedirs(os.path.dirname(os.path.join(top, path)),
                        exist_ok=True)
            with open(os.path.join(top, path), "w", encoding="utf-8") as out:
                out.write(text)
        run = subprocess.run([sys.executable, TIDY, top], text=True,
                             stdout=subprocess.PIPE, check=False)
        found = [line.split(":", 2) for line in run.stdout.splitlines()]
        return [(path, reason.strip()) for path, _, reason in found]


def include(*headers):
    return "".join(f'#include "{header}"\n' for header in headers)


class Ops(unittest.TestCase):
    ENUM = "enum command_op {\n\tCOMMAND_LINK = 1,\n\tCOMMAND_PUT = 2,\n};\n"
    ROWS = "[COMMAND_LINK] = {0},\n[COMMAND_PUT] = {0},\n"

    def reasons(self, code: str, rows: str = ROWS) -> list[str]:
        found = tidy({"storaged/core/command.h": self.ENUM,
                      "storaged/core/op_table.c": rows, "high/a.c": code})
        return [reason for _, reason in found if "ARCHITECTURE" not in reason]

    def test_a_command_without_a_row_is_reported(self) -> None:
        self.assertEqual(self.reasons("", "[COMMAND_LINK] = {0},\n"),
                         ["COMMAND_PUT has no row"])

    def test_ops_that_are_compared_by_order_are_reported(self) -> None:
        lines = ["x >= COMMAND_PUT;", "COMMAND_LINK < x;", "x <=\n\tOP(PUT);",
                 "x > (int)DISTRIBUTED_FS__FILE_OP__OP_PUT;", "a->op < b;",
                 "case COMMAND_LINK ... 5:"]
        self.assertEqual(len(self.reasons("\n".join(lines))), len(lines))

    def test_limits_shifts_and_comments_are_not(self) -> None:
        self.assertEqual(self.reasons(
            "n > COMMAND_PUT_MAX; a->op == COMMAND_PUT; 1 << COMMAND_LINK;\n"
            '/* op < COMMAND_PUT */ f("op > OP(PUT)"); op->next; op << 1;\n'), [])


class Cycles(unittest.TestCase):
    def test_modules_that_include_one_another_are_reported(self):
        self.assertEqual(tidy({
            "high/a.c": include("high/b.h"),
            "high/a.h": "",
            "high/b.h": include("high/c.h"),
            "high/c.c": include("high/c.h", "high/a.h"),
            "high/c.h": "",
            "high/d.c": include("high/a.h"),
        }), [("high", "modules include one another: a b c")])

    def test_a_module_may_include_its_own_header(self):
        self.assertEqual(tidy({
            "high/a.c": include("high/a.h", "high/b.h", "low/a.h"),
            "high/a.h": "",
            "high/b.h": "",
            "low/a.h": "",
        }), [])

    def test_the_files_of_a_core_may_share_its_state(self):
        self.assertEqual(tidy({
            "low/core/a.h": include("low/core/b.h"),
            "low/core/b.c": include("low/core/a.h"),
            "low/core/b.h": "",
        }), [])


class Folders(unittest.TestCase):
    def test_an_include_upwards_is_reported(self):
        self.assertEqual(tidy({
            "low/a.c": include("high/a.h"),
            "high/a.h": "",
        }), [("low/a.c", "low may not include high (high/a.h)")])


class Documentation(unittest.TestCase):
    def test_links_files_and_tests_that_do_not_exist_are_reported(self):
        self.assertEqual(tidy({
            "docs/A.md": "[B](B.md#part-1), [C](C.md) high/b.c b.c\n"
                         "`a_test`, `b_test`, tests/low/a_test and `high/a.c`\n",
            "docs/B.md": "## Part 1\n",
            "high/a.c": "",
            "tests/low/a_test.c": "",
        }), [("docs/A.md", "no C.md#"), ("docs/A.md", "there is no high/b.c"),
             ("docs/A.md", "there is no b_test")])


class FaultCodes(unittest.TestCase):
    def test_a_code_needs_its_entry_and_its_injection(self):
        found = tidy({
            "health/faults.c": "KIND(X_A, CRITICAL,\nKIND(X_B, NOTICE,\n",
            "man/raftfs.7": ".It Dv X_A\n",
            "tests/system/a_test.sh": "expect_fault X_A\n# expect_fault X_B\n",
        })
        self.assertEqual([why for _, why in found if why.startswith("X_")], [
            "X_B is not in raftfs(7)", "X_B is injected by no system test",
            "X_B is not in the bash completion"])


class LeftByMakeRun(unittest.TestCase):
    def test_tidy_ignores_it(self):
        self.assertEqual(tidy({"run/readback/a.h": ""}), [])

    def test_the_format_check_ignores_it(self):
        script = pathlib.Path(TIDY).with_name("lint-format.sh")
        for folder, status in ("run", 0), ("low", 1):
            with tempfile.TemporaryDirectory() as top:
                for path, text in (("tests/lint/unformatted.txt", ""),
                                   (f"{folder}/a.h", "int   a ;\n")):
                    pathlib.Path(top, path).parent.mkdir(parents=True)
                    pathlib.Path(top, path).write_text(text, encoding="utf-8")
                run = subprocess.run(["sh", script, "build"], cwd=top,
                                     capture_output=True, check=False)
                self.assertEqual(run.returncode, status)


if __name__ == "__main__":
    unittest.main()
