#!/usr/bin/env bash
# Installs the packages of scripts/package.sh outside the checkout, and has each do its main job.
#
#   tests/packages/run.sh DIR [TEST ...]    DIR has the packages of one version; by default, all tests but those of the chart
#   tests/packages/run.sh FILE binary       tests an installed binary
#
#   deb, tarball   under systemd, in a throwaway Debian without network; need root, debootstrap and systemd-nspawn
#   image          needs Docker
#   wheel, npm     against a node from the tarball; `git` is `pip install` of the last commit
#   helm           on kube-apiserver, with the tarball's binary in network namespaces as pods; needs root
#   helm_image     the same with the image; needs Docker
#
# A failed test does not stop the others. PORT [18980] and the two above must be free.
set -euo pipefail
[ -e "${1:-}" ] || { sed -n '2,13s/^# \{0,1\}//p' "$0" >&2; exit 2; }
if [ "$#" != 2 ]; then
  [ "$#" != 1 ] || set -- "$1" deb tarball image wheel git npm
  # A process for each, with its own $work.
  failed=()
  for name in "${@:2}"; do "$0" "$1" "$name" || failed+=("$name"); done
  [ "${#failed[@]}" = 0 ] || { echo "FAILED: ${failed[*]}" >&2; exit 1; }
  exit
fi
source "$(dirname "$0")/../../scripts/lib.sh"
source "$here/scripts/deploy/helm/tools.sh"
source "$here/tests/packages/story.sh"
packages=$(realpath "$1") port=${PORT:-18980}
# Nodes would read it as their own port.
export -n PORT
export PYTHONDONTWRITEBYTECODE=1

on_machine() {
  local debian=$here/target/debian-bookworm root=$work/root
  if [ ! -d "$debian" ]; then
    debootstrap --variant=minbase --include=systemd,curl,ca-certificates,man-db,bash-completion bookworm "$work/debian" > /dev/null
    mkdir -p "$here/target"
    mv "$work/debian" "$debian"
  fi
  cp -a "$debian" "$root"
  install -D -t "$root/test" "$here/scripts/lib.sh" "$here"/tests/packages/{story,machine}.sh
  cat > "$root/etc/systemd/system/test.service" << END
[Unit]
SuccessAction=exit
FailureAction=exit
[Service]
Type=oneshot
TimeoutStartSec=15min
ExecStart=/test/machine.sh $1
StandardOutput=append:/test/log
END
  systemd-nspawn --quiet --directory "$root" --machine "conclave-test-$$" --register=no --keep-unit --private-network \
    --link-journal=no --bind-ro "$packages:/test/packages" --boot -- --unit=test.service --show-status=no > boot.log 2>&1 < /dev/null || true
  [ -e "$root/test/passed" ] || { tail -n 60 boot.log "$root/test/log" >&2 || true; die "$1"; }
  grep '^- ' "$root/test/log"
}

test_deb() { on_machine deb; }
test_tarball() { on_machine tarball; }
test_binary() { start_node "$packages" "$port"; }

load_image() { docker load --quiet --input "$packages"/conclave-image-*.tar.gz | sed 's/^Loaded image: //'; }

test_image() {
  container=$(docker create --pull never --read-only --cap-drop ALL -v /var/lib/conclave -p "127.0.0.1:$port:8080" "$(load_image)")
  trap 'docker rm --force --volumes "$container" > /dev/null; down' EXIT
  docker cp "$container:/licenses" licenses > /dev/null
  has_notices licenses/THIRD-PARTY-NOTICES
  docker start "$container" > /dev/null
  set_up docker exec -i "$container" /conclave
  story "http://127.0.0.1:$port"
  docker restart "$container" > /dev/null
  until_ok 120 docker exec "$container" /conclave health || die "the node does not restart"
  has_data "http://127.0.0.1:$port"
  test_volumes_of_image
}

# The suite `volumes` imitates how Docker fills a new volume. Here Docker does it, for an arbitrary user of group 0.
test_volumes_of_image() {
  local image path
  image=$(load_image)
  for path in /var/lib/conclave /var/lib/conclave/data; do
    docker rm --force --volumes "$container" > /dev/null
    container=$(docker run --detach --pull never --read-only --user 1000680000:0 -v "$path" "$image")
    until_ok 120 docker exec "$container" /conclave health || die "the node does not start with a volume at $path"
  done
}

unpack_tarball() { tar -xf "$packages"/conclave-*-linux-*.tar.gz --strip-components=1; }

start_node_for_sdk() {
  unpack_tarball
  start_node bin/conclave "$port"
  CONCLAVE_TOKEN=$(sign_in "$url")
  export CONCLAVE_URL=$url CONCLAVE_TOKEN PASSWORD=$password
}

pip_install() {
  python3 -m venv venv
  venv/bin/pip install --quiet --disable-pip-version-check "$@"
}

use_python_sdk() {
  pip_install "$1"
  start_node_for_sdk
  venv/bin/python -I - << 'END'
import os
from importlib.resources import files
from conclave_iam import Client, Verifier

assert files("conclave_iam").joinpath("py.typed").is_file()
conclave = Client.from_env()
[maya] = conclave.iter_users()
tokens = conclave.sign_in({"login": "maya", "password": os.environ["PASSWORD"]})
assert Verifier(conclave, audience="conclave").verify(tokens["access_token"])["sub"] == maya["id"]
END
}

test_wheel() { use_python_sdk "$packages"/*.whl; }
test_git() { use_python_sdk "git+file://${here// /%20}#subdirectory=src/sdk/python"; }

test_npm() {
  use_node
  echo '{}' > package.json
  npm install --no-audit --no-fund --loglevel error "$packages"/conclave-iam-*.tgz jose@6.3.3 > /dev/null
  start_node_for_sdk
  node --input-type=module << 'END'
import assert from "node:assert/strict";
import { Client } from "conclave-iam";
import { Verifier } from "conclave-iam/verifier";

const { CONCLAVE_URL: url, CONCLAVE_TOKEN: token, PASSWORD: password } = process.env;
const conclave = new Client({ url, token });
const maya = await conclave.getUser("me");
const tokens = await conclave.signIn({ login: "maya", password });
assert.equal((await new Verifier(conclave, { audience: "conclave" }).verify(tokens.access_token)).sub, maya.id);
END
}

start_api_server() {
  use_conda etcd etcd=3.4.16
  use_conda kube-apiserver kubernetes-server=1.34.3
  use_conda kubectl kubernetes-client=1.34.3
  local etcd=http://127.0.0.1:$((port + 1)) peer=http://127.0.0.1:$((port + 2))
  # One certificate for the server, for its only client, and for signing tokens.
  openssl req -x509 -newkey rsa:2048 -nodes -days 1 -subj /O=system:masters/CN=test -addext subjectAltName=IP:127.0.0.1 \
    -keyout key.pem -out certificate.pem 2> /dev/null
  kubectl config set-cluster test --certificate-authority certificate.pem > /dev/null
  kubectl config set-credentials test --client-certificate certificate.pem --client-key key.pem > /dev/null
  etcd --listen-client-urls "$etcd" --advertise-client-urls "$etcd" --listen-peer-urls "$peer" \
    --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" > etcd.log 2>&1 &
  servers=("$!")
  kube-apiserver --etcd-servers "$etcd" --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --secure-port "$port" \
    --endpoint-reconciler-type none --service-cluster-ip-range 10.96.0.0/24 --authorization-mode RBAC \
    --tls-cert-file certificate.pem --tls-private-key-file key.pem --client-ca-file certificate.pem \
    --service-account-issuer "https://127.0.0.1:$port" --service-account-key-file key.pem \
    --service-account-signing-key-file key.pem > api-server.log 2>&1 &
  servers+=("$!")
  trap '{ kill -9 "${servers[@]}" || true; wait; } 2> /dev/null; down' EXIT
  until_ok 180 kubectl get --raw /readyz || die "kube-apiserver does not start: $(tail -n 5 etcd.log api-server.log)"
}

# install_chart IMAGE: with an empty one, the pods run $BIN.
install_chart() {
  use_helm
  pip_install PyYAML==6.0.5
  start_api_server
  CHART=$(echo "$packages"/conclave-[0-9]*.tgz) IMAGE=$1 venv/bin/python -m unittest discover -v -s "$here/tests/packages"
}

test_helm() {
  unpack_tarball
  BIN=$work/bin/conclave install_chart ''
}

test_helm_image() {
  local image
  image=$(load_image)
  install_chart "${image:?}"
}

declare -F "test_$2" > /dev/null || die "there is no test '$2'"
[ -f "$packages" ] || (cd "$packages" && sha256sum --check --quiet SHA256SUMS)
cd "$work"
"test_$2"
say "$2: passed"
