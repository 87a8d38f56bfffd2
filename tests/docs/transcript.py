"""Runs the shell examples of a Markdown page in one bash process and compares their output.

In a `console` block, "$ " starts a command, indented lines directly below continue it, and the other lines are its
standard output. "..." matches any text. Revisions, terms and leaders may differ, because elections change them.
A `bash` block is one command without output. Other blocks are not run. Every command must exit with 0.
"""
import re
import subprocess
from typing import NamedTuple

SEPARATOR = "\x1e"
VARIABLE_NUMBER = re.compile(r'("revision":"|ETag: "|"term":|"leader":"node-)\d+')


class Example(NamedTuple):
    command: str
    output: str

    def matches(self, actual: str) -> bool:
        expected, actual = (VARIABLE_NUMBER.sub(r"\1N", text.strip()) for text in (self.output, actual))
        if self.command.startswith("greyctl kv put") and expected.isdigit():
            return actual.isdigit()  # a revision
        return re.fullmatch(".*".join(map(re.escape, expected.split("..."))), actual, re.S) is not None


def parse(page: str, languages: tuple[str, ...] = ("console", "bash")) -> list[Example]:
    examples = []
    for language, block in re.findall(rf"^```({'|'.join(languages)})\n(.*?)^```$", page, re.M | re.S):
        if language == "bash":
            examples.append(Example(block, ""))
        elif block.startswith("$ "):
            examples += map(Example._make, re.findall(r"^\$ (.*\n(?: .*\n)*)((?:(?!\$ ).*\n)*)", block, re.M))
        else:
            raise ValueError(f"a console block must start with a command:\n{block}")
    return examples


def first_failure(examples: list[Example], directory: str, environment: dict[str, str]) -> str | None:
    """Describes the first example that fails or prints something else; None if all are right."""
    script = "trap 'kill $(jobs -p) 2>/dev/null' EXIT\n"  # a failed example may leave background jobs
    script += "".join(f"{{ {example.command}}} || exit\nprintf '{SEPARATOR}'\n" for example in examples)
    done = subprocess.run(["bash", "-o", "pipefail", "-c", script], cwd=directory, env=environment,
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120, check=False)
    *outputs, rest = done.stdout.split(SEPARATOR)
    for example, output in zip(examples, outputs):
        if not example.matches(output):
            return f"$ {example.command}documented:\n{example.output}actual:\n{output}"
    if len(outputs) < len(examples):
        return f"$ {examples[len(outputs)].command}exit status {done.returncode}\n{rest}{done.stderr[-1000:]}"
    return None
