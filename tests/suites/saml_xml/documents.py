"""Random XML documents with all that canonicalization has to get right: namespaces, attribute order, escapes and line ends."""

import random

PLACEHOLDER = "<!--signature-->"
PREFIXES = ["", "a", "b", "ab", "B", "xs", "ds", "é"]
NAMESPACES = ["urn:a", "urn:b", "urn:B", "urn:a:b", "http://example.com/a?b=c#d", "http://www.w3.org/2001/XMLSchema"]
NAMES = ["a", "b", "B", "ab", "a-b", "a.b", "_", "z9", "é", "名", "lang", "xmlnsx"]
CHARACTERS = [*"ab1 >]=/é😀\t\n\r\x85\u2028\xa0\ufffd", "\r\n", "  "]
REFERENCES = ["&amp;", "&lt;", "&gt;", "&quot;", "&apos;", "&#9;", "&#10;", "&#13;", "&#xD;&#xA;", "&#x20;", "&#x1F600;", "&#38;"]
SPACES = [" ", "  ", "\n", "\t", "\r\n"]


class Generator:
    """The same seed gives the same documents."""

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)

    def document(self) -> str:
        """Has an element `Signed` with the ID `_signed`, and in it an `Issuer` and `PLACEHOLDER`."""
        declaration = self.random.choice(["", '<?xml version="1.0" encoding="UTF-8"?>\r\n', "\ufeff<?xml version='1.0'?>"])
        return declaration + self._ancestors(self.random.randrange(3), {})

    def prefix_list(self) -> str:
        """Often empty, and with prefixes that may not be declared."""
        prefixes = self.random.sample(PREFIXES, self.random.choice([0, 0, 1, 2, 5]))
        return " ".join(prefix or "#default" for prefix in prefixes)

    def _ancestors(self, count: int, scope: dict[str, str]) -> str:
        if count:
            name, start, scope = self._start(self.random.choice(NAMES), scope)
            return f"{start}>{self._content(1, scope)}{self._ancestors(count - 1, scope)}{self._text()}</{name}>"
        name, start, scope = self._start("Signed", scope)
        issuer = '<Issuer xmlns="urn:oasis:names:tc:SAML:2.0:assertion"/>'
        return f'{start} ID="_signed">{self._text()}{issuer}{PLACEHOLDER}{self._content(4, scope)}</{name}>'

    def _content(self, depth: int, scope: dict[str, str]) -> str:
        parts = [self._text()]
        for _ in range(self.random.randrange(4) if depth else 0):
            name, start, inner = self._start(self.random.choice(NAMES), scope)
            end = f">{self._content(depth - 1, inner)}</{name}{self._space()}>"
            parts += [start, "/>" if self.random.random() < 0.2 else end, self._text()]
        return "".join(parts)

    def _start(self, local: str, inherited: dict[str, str]) -> tuple[str, str, dict[str, str]]:
        """The qualified name, the start tag without its end, and the namespaces in scope."""
        choose = self.random.choice
        prefixes = self.random.sample(PREFIXES, choose([0, 0, 1, 1, 2, 4]))
        declared = {prefix: choose(NAMESPACES if prefix else [*NAMESPACES, "", ""]) for prefix in prefixes}
        scope = inherited | declared
        values = {f"xmlns:{prefix}".removesuffix(":"): namespace for prefix, namespace in declared.items()}
        # By namespace and name, because two prefixes may stand for one namespace.
        attributes = {}
        for _ in range(choose([0, 1, 2, 6])):
            prefix, name = choose(["", "", *scope]), choose(NAMES)
            attributes[scope[prefix] if prefix else "", name] = f"{prefix}:{name}".removeprefix(":")
        values |= {name: self._characters() for name in attributes.values()}
        if self.random.random() < 0.1:
            values["xml:lang"] = "de"
        written = []
        for name in self.random.sample(list(values), len(values)):
            quote, other = self.random.sample("'\"", 2)
            value = values[name] + (other if name in attributes.values() and self.random.random() < 0.2 else "")
            written.append(f"{choose(SPACES)}{name}{self._space()}={self._space()}{quote}{value}{quote}")
        name = f"{choose(['', *scope])}:{local}".removeprefix(":")
        return name, f"<{name}{''.join(written)}{self._space()}", scope

    def _text(self) -> str:
        kinds = ["{}", "{}", "{}'\"", "<!-- {}<a b=' -->", "<![CDATA[{}<a> ]]>"]
        parts = [self.random.choice(kinds).format(self._characters()) for _ in range(self.random.randrange(3))]
        return "".join(parts)

    def _characters(self) -> str:
        # `]]>` is not allowed in text.
        parts = self.random.choices(CHARACTERS + REFERENCES, k=self.random.randrange(6))
        return "".join(parts).replace("]", "]a")

    def _space(self) -> str:
        return self.random.choice(["", "", "", *SPACES])
