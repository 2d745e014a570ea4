#!/usr/bin/env python3
"""linkcheck.py, run over small trees that are really compiled: what it reports, and what not."""
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

LINKCHECK = os.path.join(os.path.dirname(os.path.abspath(__file__)), "linkcheck.py")

# Each of the programs `one` and `two` is a folder. Each test links its helpers and both.
MAKEFILE = """
objs = $(patsubst %.c,$B/%.o,$(filter-out %/main.c %_test.c,$(wildcard $(1)/*.c)))
TESTS := $(patsubst %.c,$B/%,$(wildcard tests/*_test.c))
all: $B/run-one $B/run-two
unit: $(TESTS)
fuzz-build:
$B/one.a: $(call objs,one)
$B/two.a: $(call objs,two)
$B/helpers.a: $(call objs,tests)
$B/%.a:
\tar rcs $@ $^
$B/run-one $B/run-two: $B/run-%: $B/%/main.o $B/%.a
\tcc -o $@ $^
$(TESTS): %: %.o $B/helpers.a $B/one.a $B/two.a
\tcc -o $@ $< \\
\t\t$(filter %.a,$^)
$B/%.o: %.c
\tmkdir -p $(@D)
\tcc -c -o $@ $<
"""
MAIN = "int main(void) { return 0; }\n"


def function(name, *callees):
    return ("".join(f"void {callee}(void);\n" for callee in callees) +
            f"void {name}(void) {{ {''.join(f'{callee}(); ' for callee in callees)}}}\n")


class Tree(unittest.TestCase):
    def setUp(self):
        top = tempfile.TemporaryDirectory()
        self.addCleanup(top.cleanup)
        self.top = pathlib.Path(top.name)
        self.write({"Makefile": MAKEFILE, "one/main.c": MAIN, "two/main.c": MAIN})

    def write(self, files):
        for path, text in files.items():
            (self.top / path).parent.mkdir(exist_ok=True)
            (self.top / path).write_text(text, encoding="utf-8")

    def run_check(self, *folders):
        return subprocess.run([sys.executable, LINKCHECK, *folders], cwd=self.top, text=True,
                              env={"PATH": os.environ["PATH"]}, capture_output=True, check=False)

    def findings(self, files, *folders):
        self.write(files)
        run = self.run_check(*folders)
        self.assertEqual((run.returncode, run.stderr), (1 if run.stdout else 0, ""))
        return run.stdout.splitlines()


class Cycles(Tree):
    RING = {"one/a.c": function("a", "b", "b2"),
            "one/b.c": function("b", "c") + function("b2", "c2"),
            "one/c.c": function("c", "a") + function("c2"),
            "one/d.c": function("d", "a")}

    def test_a_cycle_is_shown_with_its_lightest_edge(self):
        self.assertEqual(self.findings(self.RING), [
            "3 objects refer to one another, as in one/a.o -> one/b.o -> one/c.o -> one/a.o",
            "    back edge one/c.o -> one/a.o: a"])

    def test_an_address_in_a_table_is_a_reference(self):
        self.assertIn("2 objects refer to one another", self.findings({
            "one/a.c": "void b(void);\nvoid (*const table[])(void) = {b};\n" + function("a"),
            "one/b.c": function("b", "a")})[0])

    def test_two_paths_to_one_object_are_no_cycle(self):
        self.assertEqual(self.findings({"one/a.c": function("a", "b", "c"),
                                        "one/b.c": function("b", "c"),
                                        "one/c.c": function("c")}), [])

    def test_helpers_of_tests_may_call_one_another(self):
        self.assertEqual(self.findings({"tests/x_test.c": MAIN,
                                        "tests/a.c": function("a", "b"),
                                        "tests/b.c": function("b", "a")}), [])

    def test_a_folder_limits_the_findings(self):
        self.assertEqual(len(self.findings(self.RING, "one/")), 2)
        self.assertEqual(self.findings({}, "two"), [])

    def test_a_misspelled_folder_does_not_pass(self):
        run = self.run_check("three")
        self.assertEqual(run.returncode, 1)
        self.assertIn("three/", run.stderr)

    def test_the_object_of_a_removed_source_is_ignored(self):
        self.assertNotEqual(self.findings(self.RING), [])
        (self.top / "one/c.c").unlink()
        self.assertEqual(self.findings({}), [])

    def test_a_source_that_does_not_compile_does_not_pass(self):
        self.write({"one/a.c": "not C\n"})
        self.assertEqual(self.run_check().returncode, 1)


class Duplicates(Tree):
    def test_two_programs_of_the_product_may_not_share_a_name(self):
        self.assertEqual(
            self.findings({"one/a.c": function("f"), "two/b.c": "int f = 1;\n"}),
            ["f is defined more than once in the product: one/a.o two/b.o"])

    def test_static_and_weak_definitions_are_no_duplicates(self):
        text = "static " + function("f") + "__attribute__((weak)) " + function("g")
        self.assertEqual(self.findings({"one/a.c": text, "one/b.c": text}), [])

    def test_a_helper_may_not_hide_a_function_of_the_product(self):
        self.assertEqual(
            self.findings({"one/a.c": function("f"), "tests/a.c": function("f"),
                           "tests/x_test.c": MAIN, "tests/y_test.c": MAIN}),
            ["f is defined more than once in tests/x_test: one/a.o tests/a.o"])

    def test_two_tests_may_share_a_name(self):
        self.assertEqual(self.findings({"tests/x_test.c": MAIN + function("f"),
                                        "tests/y_test.c": MAIN + function("f")}), [])


if __name__ == "__main__":
    unittest.main()
