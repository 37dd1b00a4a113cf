#!/usr/bin/env bash
# Runs real products on loopback, one at a time, with the configuration that the console shows for their recipes. Each signs a
# user in and, as far as it can, maps a group to a role, sees the user leave the group, and signs out.
#
#   tests/run recipes -- [RECIPE ...]    all tested recipes by default
#
# Programs that are not on PATH are installed from conda-forge with micromamba, into target/recipes. VENV=DIRECTORY uses an
# existing Python environment.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary
tools=$here/target/recipes

names=("$@")
[ "$#" -gt 0 ] || mapfile -t names < <(grep -l '^tested = ' "$here"/src/api/recipes/*.toml | xargs -n 1 basename -s .toml)

# need PROGRAM PACKAGE=VERSION
need() {
  command -v "$1" > /dev/null && return
  [ -x "$tools/$2/bin/$1" ] || micromamba create -y -q -p "$tools/$2" --override-channels -c conda-forge "$2"
  PATH=$PATH:$tools/$2/bin
}
need_kubernetes() { need etcd etcd=3.4.16; need kube-apiserver kubernetes-server=1.34.3; need kubectl kubernetes-client=1.34.3; }
for name in "${names[@]}"; do
  case $name in
    argo-cd) need_kubernetes; need argocd argocd-cli=3.4.3; need redis-server redis-server=8.8.0 ;;
    authjs | express | oidc-client-ts) need npm nodejs=26 ;;
    gitea) need gitea gitea=1.25.5 ;;
    go) need go go-nocgo=1.27 ;;
    kubernetes) need_kubernetes ;;
    minio) need minio minio-server=2025.01.20.14.49.07 ;;
    oauth2-proxy) need oauth2-proxy oauth2-proxy=7.15.1 ;;
    spring-boot) need javac openjdk=25; need mvn maven=3.10 ;;
    vault) need vault vault=2.0.1 ;;
  esac
done

venv=${VENV:-}
[ -n "$venv" ] || install_python_packages -r "$here/tests/suites/recipes/requirements.txt"

PATH=$venv/bin:$PATH PYTHONPATH=$here/scripts PYTHONDONTWRITEBYTECODE=1 \
  python3 "$here/tests/suites/recipes/main.py" "${names[@]}"
