#!/usr/bin/env bash
# The Rust documentation builds without warnings.
set -euo pipefail
cd "$(dirname "$0")/../../.."

# With an example, dependencies have the features that they have for the tests, and are not compiled again. The example
# `conclave` would overwrite the pages of the library.
RUSTDOCFLAGS='-D warnings' cargo doc --workspace --lib --example saml_xml --no-deps --locked
