#!/usr/bin/env bash
# For the SDKs' tests: writes a private certificate authority (ca.pem), and a certificate for localhost (node.pem, node.key).
set -euo pipefail
cd "${1:?usage: $0 DIR}"

# certify NAME OPTION...
certify() {
  local output
  output=$(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj "/CN=$1" \
    -keyout "$1.key" -out "$1.pem" "${@:2}" 2>&1) || { echo "$output" >&2; exit 1; }
}

certify ca -addext keyUsage=critical,keyCertSign
certify node -CA ca.pem -CAkey ca.key -addext basicConstraints=critical,CA:FALSE -addext subjectAltName=DNS:localhost
