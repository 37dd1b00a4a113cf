#!/usr/bin/env bash
# The image keeps its data and key on every kind of volume, or says that it does not. Needs root, but no Docker.
#
#   tests/suites/volumes/run.sh [TEST ...]     a TEST is a function below, without `test_`. The default is all
set -euo pipefail

if [ -z "${IN_OWN_NAMESPACES:-}" ]; then
  if ! unshare --mount --net true 2> /dev/null; then
    echo "NOT RUN: this suite requires mount and network namespaces, which are not available here" >&2
    exit 1
  fi
  # The namespaces have no network for the download.
  PATH=$(source "$(dirname "$0")/../../../scripts/lib.sh" && use_conda oauth2-proxy oauth2-proxy=7.15.1 && echo "$PATH")
  # /tmp is often in memory, and volumes there would not last.
  IN_OWN_NAMESPACES=1 TMPDIR=/var/tmp exec unshare --mount --net "$0" "$@"
fi

# shellcheck source=scripts/lib.sh
source "$(dirname "$0")/../../../scripts/lib.sh"
# shellcheck source=tests/suites/volumes/engine.sh
source "$here/tests/suites/volumes/engine.sh"
# shellcheck source=tests/suites/containers/first_run.sh
source "$here/tests/suites/containers/first_run.sh"
: "${BIN:?run this suite with tests/run volumes}"
use_binary
trap 'remove; down' EXIT
umask 022
ip link set lo up
# A published port leads to the container's own address, and not to its loopback.
ip address add 192.0.2.2/32 dev lo
route=(--noproxy '*' --connect-to localhost::192.0.2.2:)

URL=http://localhost:8080
HOME_DIRECTORY=/var/lib/conclave
DATA=$HOME_DIRECTORY/data

# says TEXT PART...
says() {
  local part
  for part in "${@:2}"; do [[ $1 == *"$part"* ]] || die "\"$part\" is missing in: $1"; done
}
lacks() { [[ $1 != *"$2"* ]] || die "\"$2\" is in: $1"; }

# The node writes its log in the background.
logs() { until_ok 10 grep -qF -- "$1" "$log" || die "\"$1\" is missing in the log: $(cat "$log")"; }

# warnings NAME...: what these checks of `doctor` object to. The speed of the disk may decide its exit code.
warnings() {
  { conclave doctor --json || true; } |
    jq -r '.checks[] | select(.health != "ok" and IN(.name; $ARGS.positional[])) | "\(.health): \(.figure). \(.remedy)"' --args "$@"
}

has_no_warnings() {
  local found
  found=$(warnings storage keys overrides 'rights on it')
  [ -z "$found" ] || die "doctor says: $found"
}

# Sets the cluster up, and signs in to the console.
set_up() {
  local link
  link=$(conclave setup --organization Fernway --username maya --url "$URL" --json | jq -r .link)
  curl -fsS -o /dev/null -c "$work/cookies" -H "Origin: $URL" --data "${link#*\?}" "${link%\?*}"
}
console() { curl -fsS -b "$work/cookies" "$URL/console/$1"; }
is_set_up() { says "$(curl -fsS "$URL/setup")" 'already set up'; }

# keeps_data OPTION...: a container with these options has no cause to warn, and the next one finds its data.
keeps_data() {
  create "$@"
  start
  lacks "$(curl -fsS "$URL/setup")" 'can lose its data'
  set_up
  has_no_warnings

  create "$@"
  start
  is_set_up
}

test_a_volume_above_the_data() {
  named_volume above $HOME_DIRECTORY
  keeps_data --volume above:$HOME_DIRECTORY
  [ -f "$work/above/data.kek" ] || die "the key file is not beside the data"
}

test_a_named_volume_at_the_data() {
  named_volume named $DATA
  keeps_data --read-only --volume named:$DATA
}

test_a_host_directory_at_the_data() {
  install -d -m 700 -o 10001 -g 10001 "$work/host"
  keeps_data --volume host:$DATA
}

test_an_arbitrary_user_of_group_0() {
  local path
  for path in $HOME_DIRECTORY $DATA; do
    named_volume "arbitrary-${path##*/}" "$path"
    keeps_data --user 1000680000:0 --volume "arbitrary-${path##*/}:$path"
  done
}

test_another_user_with_a_secret() {
  install -d -m 700 -o 1000 -g 1000 "$work/of-another"
  openssl rand -base64 32 | install -m 440 -g 1000 /dev/stdin "$work/secret"
  keeps_data --user 1000:1000 --volume of-another:$DATA --volume secret:/run/secrets/key:ro --env CONCLAVE_KEY_FILE=/run/secrets/key
}

test_a_restore_into_a_volume_at_the_data() {
  named_volume lost $DATA
  install -d -o 10001 "$work/saved"
  create --volume lost:$DATA --volume saved:/saved
  start
  set_up
  conclave backup save /saved/first.backup > /dev/null

  named_volume restored $DATA
  cp -a "$work/lost/data.kek" "$work/restored"
  create --volume restored:$DATA --volume saved:/saved
  conclave backup restore /saved/first.backup > /dev/null
  start
  is_set_up
}

# As earlier releases leave it.
test_a_key_file_beside_the_volume() {
  local problem='is on no volume'
  named_volume earlier $DATA
  create --volume earlier:$DATA
  openssl rand -base64 32 | install -m 600 -o 10001 /dev/stdin "$root$DATA.kek"
  start
  set_up

  logs "the key file $DATA.kek $problem"
  says "$(warnings storage)" "warn: the key file $DATA.kek $problem" "docker cp CONTAINER:$DATA.kek" "$DATA/data.kek"
  says "$(console cluster)" "The key file $problem" "docker cp CONTAINER:$DATA.kek"

  cp -a "$root$DATA.kek" "$work/earlier/data.kek"
  has_no_warnings
  create --volume earlier:$DATA
  start
  is_set_up
}

test_no_volume() {
  local problem='is on no volume' page
  create --env CONCLAVE_BACKUP_FOLDER=$HOME_DIRECTORY/files --tmpfs /target --env CONCLAVE_BACKUP_TARGET=/target
  start

  logs "the data directory $DATA $problem"
  says "$(warnings storage)" "warn: the data directory $DATA $problem" "warn: the key file $DATA.kek $problem" \
    "warn: the backup directory $HOME_DIRECTORY/files $problem" 'warn: the backup directory /target is on a file system in memory'
  page=$(curl -fsS "$URL/setup")
  says "$page" "The data directory $problem"
  lacks "$page" $DATA

  set_up
  says "$(console cluster)" "The data directory $problem" 'No confirmed copy of the encryption key'
  says "$(console 000000000001)" "The data directory $problem"

  cp "$root$DATA.kek" "$work/copy.kek"
  conclave keys confirm - < "$work/copy.kek" > /dev/null
  lacks "$(console cluster)" 'No confirmed copy'
}

test_overridden_settings() {
  local setting text
  printf '%s\n' 'data_dir = "/data/node"' 'http_listen = "127.0.0.1:8090"' > "$work/conclave.toml"
  create --volume unused:/data --volume conclave.toml:/etc/conclave.toml:ro --env CONCLAVE_CONFIG=/etc/conclave.toml
  start

  for setting in data_dir http_listen; do
    text="$setting in the configuration file is overridden by the value from the environment variable CONCLAVE_${setting^^}"
    logs "$text"
    says "$(warnings overrides)" "warn: $text"
  done
}

test_a_host_directory_of_root() {
  local path
  for path in $HOME_DIRECTORY $DATA; do
    create --volume "of-root-${path##*/}:$path"
    says "$(start_in_vain)" "$path belongs to user 0" 'runs as user 10001' "10001:10001\` on the host's path for $path"

    chown 10001:10001 "$work/of-root-${path##*/}"
    start
  done
}

test_files_of_root_in_the_data() {
  named_volume mixed $HOME_DIRECTORY
  create --volume mixed:$HOME_DIRECTORY
  start

  create --volume mixed:$HOME_DIRECTORY
  chown 0:0 "$work/mixed/data/log.dek"
  says "$(start_in_vain)" "$DATA/log.dek belongs to user 0" 'chown -R 10001:10001'
  says "$(warnings 'rights on it')" 'chown -R 10001:10001'
}

test_a_read_only_root_without_a_volume() {
  create --read-only
  says "$(start_in_vain)" 'read-only file system: mount a writable volume'
}

test_a_key_file_that_everybody_may_read() {
  openssl rand -base64 32 | install -m 444 /dev/stdin "$work/swarm"
  create --volume swarm:/run/secrets/key:ro --env CONCLAVE_KEY_FILE=/run/secrets/key
  says "$(start_in_vain)" 'has mode 444' 'chown 10001:10001' 'chmod 600' 'uid: "10001"'

  chown 10001:10001 "$work/swarm"
  chmod 600 "$work/swarm"
  start
}

test_files_that_are_missing_or_closed() {
  local settings
  install -m 600 /dev/null "$work/closed"
  for settings in KEY_FILE CONFIG BREACHED_PASSWORDS 'TLS_CERTIFICATE TLS_KEY' 'LDAP_TLS_CERTIFICATE LDAP_TLS_KEY' AUTHORITY_FILE; do
    local options=() setting
    for setting in $settings; do options+=(--env "CONCLAVE_$setting=/file"); done
    [ "$settings" != AUTHORITY_FILE ] || options+=(--env CONCLAVE_DISCOVER=127.0.0.1:9080)

    create --volume missing:/file "${options[@]}"
    says "$(start_in_vain)" '/file is a directory, not a file'
    create --volume closed:/file "${options[@]}"
    says "$(start_in_vain)" '/file belongs to user 0' 'chown 10001:10001'
  done
}

test_backup_directories_of_root() {
  local setting
  create --volume files:/files --env CONCLAVE_BACKUP_FOLDER=/files --volume target:/target --env CONCLAVE_BACKUP_TARGET=/target
  start

  for setting in backup_folder backup_target; do
    logs "$setting cannot be written"
    says "$(warnings storage)" "warn: $setting cannot be written" 'chown -R 10001:10001'
  done
}

test_the_sample() {
  local arguments
  read -ra arguments <<< "$(command_with 'dev --sample' | sed 's/.* conclave //')"
  create
  "${launcher[@]}" "${arguments[@]}" > "$log" 2>&1 < /dev/null &
  node_pid=$!

  check_sample "$log"
  says "$(conclave node members)" '3 voters'
}

test_an_application_beside_it() {
  local secret settings
  named_volume beside $HOME_DIRECTORY
  create --volume beside:$HOME_DIRECTORY
  start
  secret=$(create_application conclave)

  mapfile -t settings < <(print_compose_file | sed -n 's/^ *\(OAUTH2_PROXY_\w*\): /\1=/p' | tr -d '"')
  env -i "${settings[@]}" OAUTH2_PROXY_CLIENT_SECRET="$secret" "$(command -v oauth2-proxy)" > "$work/application.log" 2>&1 &
  echo $! > "$work/pid-1"
  check_application
}

test_commands_follow_the_flags_of_the_node() {
  create
  start start --http-listen 0.0.0.0:8090
  says "$(conclave node members)" :8090
}

test_a_backup_through_standard_streams() {
  named_volume streamed $DATA
  create --read-only --volume streamed:$DATA
  start
  set_up
  conclave backup save - > "$work/first.backup" 2> /dev/null
  says "$(conclave backup verify - < "$work/first.backup")" '- is valid'
  says "$(head -c -9 "$work/first.backup" | conclave backup verify - 2>&1 || true)" 'conclave: -: '
  says "$(conclave backup verify - < /dev/null 2>&1 || true)" 'require -i'

  named_volume received $DATA
  cp -a "$work/streamed/data.kek" "$work/received"
  create --read-only --volume received:$DATA
  conclave backup restore - < "$work/first.backup" > /dev/null
  start
  is_set_up
}

test_a_private_ca_beside_the_public_ones() {
  [ "$(grep -c 'BEGIN CERTIFICATE' "$image/etc/ssl/certs/ca-certificates.crt")" -gt 100 ] || die "the image has no public CAs"
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=bucket -addext subjectAltName=IP:127.0.0.1 \
    -addext basicConstraints=CA:FALSE -keyout "$work/bucket.key" -out "$work/ca.pem" 2> /dev/null
  timeout 60 openssl s_server -accept 9443 -www -key "$work/bucket.key" -cert "$work/ca.pem" > "$work/bucket.log" 2>&1 &
  local server=$!
  until_ok 10 grep -q ACCEPT "$work/bucket.log"

  local bucket=(--env CONCLAVE_BACKUP_S3_ENDPOINT=https://127.0.0.1:9443 --env CONCLAVE_BACKUP_S3_ACCESS_KEY_ID=id
    --env CONCLAVE_BACKUP_S3_SECRET_ACCESS_KEY=secret)
  create "${bucket[@]}"
  says "$(conclave backup check s3://backups/a 2>&1 || true)" certificate
  create "${bucket[@]}" --volume ca.pem:/etc/ssl/certs/private.pem:ro
  lacks "$(conclave backup check s3://backups/a 2>&1 || true)" certificate
  kill "$server"
}

build_image
[ $# -gt 0 ] || { mapfile -t tests < <(compgen -A function test_); set -- "${tests[@]#test_}"; }
for name in "$@"; do
  "test_$name"
  say "- ${name//_/ }"
done
