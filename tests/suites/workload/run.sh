#!/usr/bin/env bash
# Runs the manual's recipes for workload identity federation, with a real kube-apiserver and mocks of GitHub and GitLab.
#
#   tests/run workload -- -k TEXT    only the tests with this text in their name
#
# Programs that are not on PATH are installed from conda-forge. PORT [17030] to PORT + 9, and the ports 1000 above, must be free.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary
first_port=${PORT:-17030}
install_python_packages 'PyYAML==6.0.5'
use_conda etcd etcd=3.4.16
use_conda kube-apiserver kubernetes-server=1.34.3
use_conda kubectl kubernetes-client=1.34.3
use_conda actionlint actionlint=1.7.12

# The certificate of the API server. The nodes trust no other.
openssl req -x509 -newkey rsa:2048 -nodes -days 1 -subj /CN=kube-apiserver -addext subjectAltName=IP:127.0.0.1 \
  -addext basicConstraints=critical,CA:FALSE -keyout "$work/kube.key" -out "$work/kube.crt" 2> /dev/null

export CONCLAVE_RATE_LIMIT_{LOGIN,REFRESH,SERVICE,REGISTER,API}=off CONCLAVE_OUTBOUND_ALLOW=127.0.0.1
# The tests search the logs for tokens.
export CONCLAVE_LOG_LEVEL=info,conclave=debug
SSL_CERT_FILE=$work/kube.crt up "$first_port"
WORK=$work PORT=$first_port URLS="${urls[*]}" PYTHONDONTWRITEBYTECODE=1 \
  "$venv/bin/python" -m unittest discover --verbose --start-directory "$here/tests/suites/workload" "$@"
