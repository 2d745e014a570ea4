#!/usr/bin/env python3
"""`json_forms.py TABLE COVERED LINES` judges what json_test.sh has run, and what that has printed."""
import json
import re
import sys
from pathlib import Path


def forms_of(row: dict[str, str]) -> set[str]:
    """A verb is a word in lower case, in the synopsis or among the terms of the help."""
    terms = re.sub(r"\t.*", "", row["options"])
    synopsis = re.split(r"\n\s*[A-Z]+: ", row["operands"])[0]  # without its legend
    words = re.findall(r"(?<![-=\w])[a-z][-a-z]*(?![-=\w])|--dry-run", f"{synopsis} {terms}")
    return {f"{row['command']} {word}" for word in [row["command"], *words]}


def is_json(text: bytes) -> bool:
    try:
        return isinstance(json.loads(text.decode()), (dict, list))
    except ValueError:
        return False


def report(claim: str, exceptions: list[str]) -> None:
    print(f"not ok: {claim}, but not: {', '.join(exceptions)}" if exceptions else f"ok: {claim}")


def main() -> None:
    table, covered, lines = (Path(name).read_bytes().splitlines() for name in sys.argv[1:])
    rows = [json.loads(row) for row in table]
    commands = set(re.findall(r'\{"([^"]+)",', Path("client/cli/commands.c").read_text()))
    report("each command has a row in the help", sorted(commands ^ {row["command"] for row in rows}))
    forms = {form for row in rows for form in forms_of(row)}
    report(f"all {len(forms)} commands and verbs were run",
           sorted(form for form in forms if form.encode() not in covered))
    report("each line is JSON", [repr(line) for line in lines if not is_json(line.partition(b"\t")[2])])
    printing = {line.split()[0].decode() for line in lines}
    report("the help names --json for exactly the commands that print it",
           sorted(printing ^ {row["command"] for row in rows if "--json\t" in row["options"]}))


if __name__ == "__main__":
    main()
