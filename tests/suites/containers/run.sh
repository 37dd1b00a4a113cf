#!/usr/bin/env bash
# The commands of the page on containers. Needs Docker, and the ports 4180, 8080 and 8100.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "$0")/../../../scripts/lib.sh"
# shellcheck source=tests/suites/containers/first_run.sh
source "$here/tests/suites/containers/first_run.sh"
: "${BIN:?run this suite with tests/run containers}"
use_binary
cd "$work"

# The image, the container, the volume and the Compose project get this name, so that none of yours is touched.
name=conclave-first-run-$$
compose() { docker compose -p "$name" "$@"; }
run_command() { eval "$(command_with "$1" | sed -E "s/(--name|exec|exec -i|-v|cp) (conclave|sample)/\1 $name/; s/-v conclave/-v $name/; /^docker run/s/ conclave( dev|$)/ $name\1/")"; }

clean_up() {
  docker rm -f "$name" || true
  [ ! -f compose.yml ] || compose down --volumes || true
  docker volume rm "$name" || true
  docker image ls --format '{{.Repository}}:{{.Tag}}' "$name" | xargs -r docker image rm
}
trap 'clean_up > /dev/null 2>&1; down' EXIT
"$here/scripts/image.sh" "$name"

run_command 'dev --sample' > sample.log 2>&1 &
check_sample sample.log
docker rm -f "$name"

run_command '-v conclave:'
until_ok 60 docker exec "$name" conclave health
for command in 'conclave setup' 'docker cp' 'backup save' 'backup verify'; do run_command "$command"; done
docker rm -f "$name"

print_compose_file | sed "s/image: conclave$/image: $name/" > compose.yml
compose up -d --wait conclave
CLIENT_SECRET=$(create_application compose exec -T conclave conclave) compose up -d
check_application
compose down --volumes

cd "$here"
tests/suites/guide/pages.sh docs/operate/containers.md
