"""Finds the examples in a Markdown page."""

import re
from dataclasses import dataclass
from pathlib import Path

FENCE = re.compile(r"^( *)```(\w*)[ \t]*\n(.*?)^\1```[ \t]*$", re.MULTILINE | re.DOTALL)


@dataclass(frozen=True)
class Block:
    """A fenced block, without the indentation that it has inside a list."""

    language: str
    text: str
    line: int


@dataclass(frozen=True)
class Example:
    """A block that runs, and the output that the page shows for it."""

    code: Block
    output: Block | None


def examples(page: Path, languages: tuple[str, ...]) -> list[Example]:
    """Returns the blocks in one of `languages`, in the order of the page."""
    text = page.read_text(encoding="utf-8")
    fences = list(FENCE.finditer(text))

    def block(fence: re.Match[str]) -> Block:
        body = re.sub(f"(?m)^{fence[1]}", "", fence[3])
        return Block(fence[2], body, text.count("\n", 0, fence.start()) + 1)

    found = []
    for fence, following in zip(fences, [*fences[1:], None], strict=False):
        if fence[2] not in languages:
            continue
        output = None
        if following and following[2] in ("json", "text") and not text[fence.end() : following.start()].strip():
            output = block(following)
        found.append(Example(block(fence), output))
    return found
