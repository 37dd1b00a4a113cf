#!/usr/bin/env bash
# Signs in through foreign SAML identity providers, unpatched, at a new cluster of three nodes: over TLS, and each request at
# another node than the one before.
#
#   scripts/saml_providers.sh [quick]    pysaml2 and SimpleSAMLphp; `quick` is pysaml2 alone
#
# Installs the Debian packages that it lacks. BIN=FILE selects the binary.
set -euo pipefail
source "$(dirname "$0")/lib.sh"
[ -x "$bin" ] || (cd "$here" && cargo build --release)

packages=(haproxy openssl xmlsec1 python3-pysaml2 python3-requests)
scripts=(with_pysaml2)
case ${1:-} in
  quick) ;;
  '') packages+=(simplesamlphp php-cli php-xml php-mbstring) scripts+=(with_simplesamlphp) ;;
  *) die "usage: $0 [quick]" ;;
esac
if ! dpkg -s "${packages[@]}" > /dev/null 2>&1; then
  apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${packages[@]}" > /dev/null
fi

BIN=$(realpath "$bin")
export BIN PYTHONPATH=$here/scripts PYTHONDONTWRITEBYTECODE=1
for script in "${scripts[@]}"; do
  # Debian's own Python, which has its packages.
  /usr/bin/python3 "$here/scripts/saml_providers/$script.py" || die "$script"
done
