"""Compares real output with the output that a page shows. Values that differ from run to run match by their shape."""

import json
import re
from dataclasses import dataclass, field

CLUSTER_URL = r"(?:https://id\.example\.com|http://(?:localhost|127\.0\.0\.1):8080)"
RANDOM = r"[A-Za-z0-9_+/=-]"

# What a page shows, and what the real output may have in its place (`None`: the same shape). The first match wins.
SHAPES: list[tuple[str, str | None]] = [
    (r"eyJ[\w.-]*…[\w.…-]*|eyJ[\w-]+\.[\w-]+\.[\w-]+", r"eyJ[\w-]+\.[\w-]+\.[\w-]+"),
    (CLUSTER_URL, None),
    (r"\bid\.example\.com", r"(?:id\.example\.com|localhost(?::8080)?)"),
    (r"\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b", None),
    (r"\b\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d)?(?:\.\d+)?Z?", None),
    (r"\b\d{4}-\d\d-\d\d\b", None),
    (r"\b\d{8}T\d{6}Z", None),
    # A secret's prefix, as in `whsec_…`, must be right. What follows it may be shortened.
    (r"(?<=[a-z]{2}_)[A-Za-z0-9_+/-]*[A-Z0-9][A-Za-z0-9_+/-]*…", RANDOM + r"{8,}"),
    (r"(?<=[a-z]{2}_)(?=[A-Za-z0-9_+/-]*[A-Z0-9])[A-Za-z0-9_+/-]{16,}=*", RANDOM + r"{16,}"),
    # Commands repeat the account as it was given, and $ACCOUNT is an ID or `default`.
    (r"(?<=the account )(?:\d{12}|default)\b", None),
    (r"\b\d{12}\b", None),
    (r"\b1\d{9}\b", None),
    (r"\b(?=[0-9a-f]*[a-f])(?=[0-9a-f]*\d)[0-9a-f]{8,}\b(?![\w…-])", r"[0-9a-f]{8,}"),
    (r"\b(?![a-z]+_)(?=[\w-]*[A-Z])(?=[\w-]*[a-z])(?=[\w-]*\d)[\w-]{20,}=*(?![\w…-])", RANDOM + r"{16,}"),
    (r"\b(?![a-z]+_)(?=[\w-]*[A-Z0-9])[\w-]+…", r"\S+"),
    (r"…", r".*?"),
    (r"(?<![\d.])\d+\.\d+\.\d+(?!\.?\d)", None),
    (r"(?<=revision )\d+", None),
    (r"\b\d+(?:\.\d+)? ?(?:[µm]?s|[kKMG]i?B|bytes)\b", None),
    (r"[ \t]+", None),
]
VARYING_FIELDS = re.compile(r"(?:\w+_)?(?:revision|seq|ms)|iat|exp|nbf|auth_time|\w+_at")


@dataclass
class Comparison:
    """The rules for one page: the common ones, and those of its sidecar."""

    shapes: list[str] = field(default_factory=list)
    fields: set[str] = field(default_factory=set)

    def difference(self, language: str, shown: str, real: str) -> str | None:
        """Describes the first difference, if there is one."""
        if language == "text":
            return self.text(shown, real)
        try:
            shown_values = json_values(shown)
        except ValueError as error:
            return f"the page's JSON is invalid: {error}"
        try:
            return self.value(shown_values, json_values(real), "output")
        except ValueError as error:
            return f"the output is not JSON: {error}"

    def text(self, shown: str, real: str) -> str | None:
        """Compares line by line."""
        real_lines = "".join(line.strip() + "\n" for line in real.strip().splitlines())
        pattern = ""
        for line in shown.strip().splitlines():
            pattern += r"(?:.*\n)*?" if line.strip() == "..." else self.pattern(line.strip()) + r"\n"
            if not re.match(pattern, real_lines):
                return f"the output lacks this line: {line}"
        return None if re.fullmatch(pattern, real_lines) else "the output has more lines"

    def value(self, shown: object, real: object, path: str) -> str | None:
        """Compares JSON values. Objects of the page may omit fields."""
        if isinstance(shown, dict) and isinstance(real, dict):
            differences = (self.member(name, value, real, path) for name, value in shown.items())
        elif isinstance(shown, list) and isinstance(real, list):
            if len(shown) != len(real):
                return f"{path} has {len(real)} items, not {len(shown)}"
            differences = (self.value(item, real[at], f"{path}[{at}]") for at, item in enumerate(shown))
        elif isinstance(shown, str) and isinstance(real, str):
            return None if re.fullmatch(self.pattern(shown), real, re.DOTALL) else f"{path} is {real!r}, not {shown!r}"
        else:
            is_same = type(shown) is type(real) and shown == real
            return None if is_same else f"{path} is {json.dumps(real)}, not {json.dumps(shown)}"
        return next(filter(None, differences), None)

    def member(self, name: str, shown: object, real: dict[str, object], path: str) -> str | None:
        """Compares one field of an object."""
        if name not in real:
            return f"{path} has no field {name!r}"
        varies = name in self.fields or (isinstance(shown, int | float) and VARYING_FIELDS.fullmatch(name))
        if varies and type(shown) is type(real[name]):
            return None
        return self.value(shown, real[name], f"{path}.{name}")

    def pattern(self, shown: str) -> str:
        """Returns the regular expression for text of a page."""
        shapes = [(re.compile(shape), real or shape) for shape, real in [*((own, None) for own in self.shapes), *SHAPES]]
        pattern, at = "", 0
        while at < len(shown):
            for shape, real in shapes:
                if (found := shape.match(shown, at)) and found.end() > at:
                    pattern, at = f"{pattern}(?:{real})", found.end()
                    break
            else:
                pattern, at = pattern + re.escape(shown[at]), at + 1
        return pattern


def shorten_issuer(printed: str, account: str) -> str:
    """Gives an account the issuer and the device page that it would have after setup. Its other URLs keep their path."""
    issuer = rf"({CLUSTER_URL})/oidc/{re.escape(account)}"
    return re.sub(rf"{issuer}(?=(?:/device)?(?![\w/-]))", r"\1", printed)


def json_values(text: str) -> list[object]:
    """Parses JSON values that follow each other, as several commands print them."""
    values, rest = [], text.strip()
    while rest:
        value, end = json.JSONDecoder().raw_decode(rest)
        values.append(value)
        rest = rest[end:].lstrip()
    return values
