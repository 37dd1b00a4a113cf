"""Compares the crate `conclave-saml` with xmlsec1, in both directions. See tests/run saml_xml."""

import itertools
import re
import sys
from collections.abc import Sequence
from pathlib import Path

from documents import PLACEHOLDER, Generator
from tools import Key, run, transform, validate, verify

DS = "http://www.w3.org/2000/09/xmldsig#"
MORE = "http://www.w3.org/2001/04/xmldsig-more#"
XENC = "http://www.w3.org/2001/04/xmlenc#"
EXCLUSIVE = "http://www.w3.org/2001/10/xml-exc-c14n#"
DIGESTS = [f"{XENC}sha256", f"{MORE}sha384", f"{XENC}sha512"]
MAX_MEMORY_MIB = 16
# The name in the sample responses.
NAME_ID = '<m&ra> "ü"\r\n'


class Comparison:
    """Runs both implementations on files in `folder`, which stay there if they disagree."""

    def __init__(self, driver: str, folder: Path, seed: int) -> None:
        self.driver, self.folder, self.generator = driver, folder, Generator(seed)
        self.key = Key.generate(folder / "rsa")
        self.numbers = itertools.count()

    def write(self, documents: Sequence[str]) -> list[Path]:
        files = [self.folder / f"{next(self.numbers)}.xml" for _ in documents]
        for file, document in zip(files, documents, strict=True):
            file.write_bytes(document.encode())
        return files

    def ours(self, command: str, key: Key, files: Sequence[Path], expected: str = "ok") -> list[str]:
        """The result for each file. `expected` is `ok`, or the rule of the error."""
        lines = run(self.driver, command, key.der, key.certificate, *files).split("\n")[:-1]
        for file, line in zip(files, lines, strict=True):
            expect(line.startswith(f"{expected} "), f"{command} {file}: expected {expected}, got {line[:500]}")
        return [line.partition(" ")[2].replace("\0", "\n") for line in lines]

    def we_sign(self, count: int) -> None:
        documents = [self.generator.document() for _ in range(count)]
        signed = self.ours("sign", self.key, self.write(documents))
        # Only the signature is taken over, so that xmlsec1 reads the original bytes.
        signatures = [find("<ds:Signature .*</ds:Signature>", document) for document in signed]
        pairs = zip(documents, signatures, strict=True)
        verify(self.key.certificate, self.write([document.replace(PLACEHOLDER, signature) for document, signature in pairs]))

    def they_sign(self, count: int, key: Key, family: str) -> None:
        templates = [self.generator.document().replace(PLACEHOLDER, self.template(family)) for _ in range(count)]
        documents = []
        for document, signed in zip(templates, transform("--sign", key, self.write(templates)), strict=True):
            # xmlsec1 rewrites the document, so only its two values are taken over.
            for name in ("DigestValue", "SignatureValue"):
                document = document.replace(f"{name}></", find(f"{name}>[^<]+</", signed), 1)
            documents.append(document)
        self.ours("verify", key, self.write(documents))
        changed = [document.replace('ID="_signed">', 'ID="_signed"> ') for document in documents]
        self.ours("verify", key, self.write(changed), "signature")

    def template(self, family: str) -> str:
        choose = self.generator.random.choice

        def canonicalization(name: str) -> str:
            prefixes = self.generator.prefix_list()
            child = f'<InclusiveNamespaces xmlns="{EXCLUSIVE}" PrefixList="{prefixes}"/>' if prefixes else ""
            return f'<ds:{name} Algorithm="{EXCLUSIVE}{choose(["", "", "WithComments"])}">{child}</ds:{name}>'

        template = f"""<ds:Signature xmlns:ds="{DS}"><ds:SignedInfo>\r
            {canonicalization("CanonicalizationMethod")}
            <ds:SignatureMethod Algorithm="{MORE}{family}-sha{choose([256, 384, 512])}"/>
            <ds:Reference URI="#_signed">
              <ds:Transforms><ds:Transform Algorithm="{DS}enveloped-signature"/>{canonicalization("Transform")}</ds:Transforms>
              <ds:DigestMethod Algorithm="{choose(DIGESTS)}"/><ds:DigestValue></ds:DigestValue>
            </ds:Reference>
          </ds:SignedInfo><ds:SignatureValue></ds:SignatureValue></ds:Signature>"""
        return choose([template, template.replace("ds:", "").replace("xmlns:ds", "xmlns")])

    def samples(self) -> None:
        """All that the crate writes is valid by the schemas, and xmlsec1 verifies and decrypts it."""
        self.ours("samples", self.key, [self.folder])
        encrypted = [self.folder / f"message-encrypted-{sign}.xml" for sign in ("Both", "Assertion", "Response")]
        decrypted = transform("--decrypt", self.key, encrypted)
        opened = self.write([re.sub("</?saml:EncryptedAssertion[^>]*>", "", document) for document in decrypted])
        messages = sorted(self.folder.glob("message-*.xml"))
        validate("protocol", [*messages, *opened, self.folder / "preview.xml"])
        validate("metadata", sorted(self.folder.glob("metadata-*.xml")))
        verify(self.key.certificate, [file for file in messages if file != encrypted[1]])
        verify(self.key.certificate, [self.folder / "message-plain-Both.xml", *opened[:2]], "Assertion")

    def we_encrypt(self, count: int) -> None:
        """Lengths around the block size. `samples` must have run."""
        response = (self.folder / "preview.xml").read_bytes().decode()
        documents = [response.replace("Mara", "é" * length + "Mara") for length in range(count)]
        decrypted = transform("--decrypt", self.key, self.write(self.ours("encrypt", self.key, self.write(documents))))
        for document, result in zip(documents, decrypted, strict=True):
            name = find("<saml:AttributeValue>é*Mara<", document)
            expect(name in result.replace("&#xE9;", "é"), f"xmlsec1 decrypts {name} to {result}")

    def they_encrypt(self, count: int) -> None:
        """Each cipher, with and without a signature on the response. `samples` must have run."""
        plain = (self.folder / "message-plain-Assertion.xml").read_bytes().decode()
        # The plaintext then has a prefix that only its context declares.
        assertion = find("<saml:Assertion .*</saml:Assertion>", plain)
        inner = re.sub(' xmlns:saml="[^"]*"', "", assertion)
        for mode, bits, padding in itertools.product(("gcm", "cbc"), (128, 192, 256), range(count)):
            padded = inner.replace("</ds:Signature>", " " * padding + "</ds:Signature>")
            cipher = f"{'http://www.w3.org/2009/xmlenc11#' if mode == 'gcm' else XENC}aes{bits}-{mode}"
            label = "<OAEPparams>bGFiZWw=</OAEPparams>" if padding % 2 else ""
            data, template = self.write([
                plain.replace(assertion, f"<saml:EncryptedAssertion>{padded}</saml:EncryptedAssertion>"),
                f"""<EncryptedData xmlns="{XENC}" Type="{XENC}Element"><EncryptionMethod Algorithm="{cipher}"/>
                <KeyInfo xmlns="{DS}"><EncryptedKey xmlns="{XENC}">
                  <EncryptionMethod Algorithm="{XENC}rsa-oaep-mgf1p">{label}</EncryptionMethod>
                  <CipherData><CipherValue/></CipherData>
                </EncryptedKey></KeyInfo><CipherData><CipherValue/></CipherData></EncryptedData>""",
            ])  # fmt: skip
            encrypted = run("xmlsec1", "--encrypt", "--pubkey-cert-pem", self.key.certificate, "--session-key", f"aes-{bits}",
                            "--xml-data", data, "--node-xpath", "//*[local-name()='Assertion']", template)  # fmt: skip
            expect("NameID" not in encrypted, f"xmlsec1 has not encrypted {data}")
            self.ours("read", self.key, self.write([encrypted]), "ok" if mode == "gcm" else "algorithm")
            signature = self.template("rsa").replace("#_signed", "#_message")
            unsigned = self.write([encrypted.replace("</saml:Issuer>", f"</saml:Issuer>{signature}", 1)])
            names = self.ours("read", self.key, self.write(transform("--sign", self.key, unsigned)))
            expect(names == [NAME_ID], f"{unsigned} names {names}")

    def bombs(self) -> None:
        """Documents past the limits are rejected within a cap on memory and CPU time. `samples` must have run."""
        signed = (self.folder / "message-plain-Both.xml").read_text()
        files = self.write([
            "<a>" * 80_000,
            "<a>" + "<b/>" * 60_000,
            "<a" + "".join(f" a{number}=''" for number in range(25_000)) + "/>",
            "".join(f"<a xmlns:a{number}='u'>" for number in range(12_000)),
            signed.replace("<ds:SignedInfo>", f"<ds:SignedInfo xmlns:p='{'u' * 1000}'>" + "<p:a/>" * 19_000, 1),
            signed + " " * 300_000,
        ])  # fmt: skip
        limits = [f"--data={MAX_MEMORY_MIB << 20}", "--cpu=5"]
        lines = run("prlimit", *limits, self.driver, "read", self.key.der, self.key.certificate, *files).splitlines()
        expect([line.split()[0] for line in lines] == ["limit"] * len(files), f"the bombs give {lines}")


def find(pattern: str, text: str) -> str:
    found = re.search(pattern, text, re.DOTALL)
    if not found:
        raise SystemExit(f"FAILED: no {pattern} in {text}")
    return found[0]


def expect(condition: bool, message: str) -> None:
    if not condition:
        raise SystemExit(f"FAILED: {message}")


def main(driver: str, folder: Path, count: int, seed: int) -> None:
    comparison = Comparison(driver, folder, seed)
    comparison.samples()
    print("every message and metadata document is valid by the OASIS schemas, and xmlsec1 verifies each signature", flush=True)
    comparison.bombs()
    print(f"documents past the limits are rejected within {MAX_MEMORY_MIB} MiB", flush=True)
    comparison.we_sign(count)
    print(f"xmlsec1 verifies {count} random documents that we have signed", flush=True)
    comparison.they_sign(count, comparison.key, "rsa")
    for kind in ("rsa:3072", "P-256", "P-384", "P-521"):
        key = Key.generate(folder / kind.replace(":", "-"), kind)
        comparison.they_sign(count // 20, key, "rsa" if kind.startswith("rsa") else "ecdsa")
    print(f"we verify {count + count // 20 * 4} that xmlsec1 has signed, and reject each after a change", flush=True)
    lengths = min(16, count // 200 + 1)
    comparison.we_encrypt(count // 10)
    comparison.they_encrypt(lengths)
    print(f"xmlsec1 decrypts {count // 10} of our assertions, and we decrypt {6 * lengths} of its")


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]), int(sys.argv[3]), int(sys.argv[4]))
