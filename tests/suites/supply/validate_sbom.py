#!/usr/bin/env python3
"""Validates the file in the first argument against the JSON schema of CycloneDX 1.5."""

import sys
from pathlib import Path

from cyclonedx.schema import SchemaVersion
from cyclonedx.validation.json import JsonStrictValidator

if error := JsonStrictValidator(SchemaVersion.V1_5).validate_str(Path(sys.argv[1]).read_text("utf-8")):
    sys.exit(f"The SBOM is not valid CycloneDX 1.5: {error}")
print("The SBOM is valid CycloneDX 1.5")
