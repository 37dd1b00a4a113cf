"""The foreign tools that judge XML: xmlsec1, xmllint with the OASIS schemas, and OpenSSL for keys."""

import os
import subprocess
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

SCHEMAS = Path("/usr/share/xml/opensaml")
CATALOG = Path(__file__).with_name("catalog.xml").resolve().as_uri()
SIGNED_ELEMENTS = ["Signed", "Response", "Assertion", "AuthnRequest", "LogoutRequest", "LogoutResponse"]
IDS = [word for name in SIGNED_ELEMENTS for word in ("--id-attr:ID", name)]


def run(*command: str | Path, **environment: str) -> str:
    """The output of a command, with its line ends unchanged. Ends the script if the command fails."""
    done = subprocess.run(command, capture_output=True, check=False, env=os.environ | environment)
    if done.returncode:
        raise SystemExit(f"FAILED: {command[0]} {command[1]}: {done.stderr.decode(errors='replace')[-3000:]}")
    return done.stdout.decode()


@dataclass(frozen=True)
class Key:
    """The files of a private key and its self-signed certificate."""

    pem: Path
    der: Path
    certificate: Path

    @classmethod
    def generate(cls, stem: Path, kind: str = "rsa:2048") -> "Key":
        """`kind` is `rsa:BITS` or a curve such as `P-256`."""
        key = cls(stem.with_suffix(".key"), stem.with_suffix(".der"), stem.with_suffix(".crt"))
        options = [kind] if kind.startswith("rsa") else ["ec", "-pkeyopt", f"ec_paramgen_curve:{kind}"]
        run("openssl", "req", "-x509", "-nodes", "-subj", f"/CN={stem.name}", "-newkey", *options,
            "-keyout", key.pem, "-out", key.certificate)  # fmt: skip
        run("openssl", "pkcs8", "-topk8", "-nocrypt", "-in", key.pem, "-outform", "DER", "-out", key.der)
        return key


def validate(schema: str, files: Sequence[Path]) -> None:
    """`schema` is `protocol` or `metadata`."""
    run("xmllint", "--noout", "--nonet", "--schema", SCHEMAS / f"saml-schema-{schema}-2.0.xsd", *files, XML_CATALOG_FILES=CATALOG)


def verify(certificate: Path, files: Sequence[Path], parent: str = "") -> None:
    """Verifies the first signature of each file, or that of the element `parent`, with this certificate and no other key."""
    start = ["--node-xpath", f"//*[local-name()='{parent}']/*[local-name()='Signature']"] if parent else []
    run("xmlsec1", "--verify", "--enabled-key-data", "key-name", "--pubkey-cert-pem", certificate, *IDS, *start, *files)


def transform(operation: str, key: Key, files: Sequence[Path]) -> list[str]:
    """The documents after `--sign` or `--decrypt`."""
    output = run("xmlsec1", operation, "--enabled-key-data", "enc-key,aes,rsa", "--privkey-pem", key.pem, *IDS, *files)
    return [document.partition("?>")[2].strip() for document in output.split("<?xml ")[1:]]
