# shellcheck shell=bash
# What docs/operate/containers.md tells a newcomer, for real containers and for those of the suite `volumes`.
# shellcheck disable=SC2154 # scripts/lib.sh sets here and work.

page=$here/docs/operate/containers.md
# Further arguments of the browser's curl.
route=()

# command_with TEXT: the page's first `docker` command that contains TEXT.
command_with() { grep '^docker ' "$page" | grep -F -m 1 -- "$1"; }

print_compose_file() { sed -n '/^services:$/,/^  data:$/{p;/^  data:$/q}' "$page"; }

browse() { curl -fsSL "${route[@]}" -b "$work/browser" -c "$work/browser" "$@"; }

# sign_in_at URL ACCOUNT LOGIN PASSWORD: prints the page on which the browser ends.
sign_in_at() {
  local request
  rm -f "$work/browser"
  request=$(browse "$1" | sed -n 's/.*name="r" value="\([^"]*\)".*/\1/p' | sed -n 1p)
  browse "http://localhost:8080/oidc/$2/sign-in" --data-urlencode "r=$request" --data-urlencode "login=$3" --data-urlencode "password=$4"
}

# check_sample LOG
check_sample() {
  local account password shown inbox
  until_ok 300 grep -q 'See it work' "$1" || die "the sample does not start: $(cat "$1")"
  account=$(awk '$1 == "account" { print $2 }' "$1")
  password=$(awk '$1 == "password" { print $2 }' "$1")

  shown=$(sign_in_at http://localhost:8100/sign-in "$account" maya.lindqvist "$password")
  [[ $shown == *maya.lindqvist@example.com* ]] || die "the demo application shows no claims: $shown"

  inbox=$(sed -n 's/.*Emails to your users: //p' "$1")
  ! browse -o /dev/null "${inbox%?}" 2> /dev/null || die "the inbox opens without its key"
  [[ $(browse "$inbox") == *'The last 100 emails'* ]] || die "the printed link does not open the inbox"
}

trial_password='seven kettles on a shelf'

# create_application COMMAND...: sets the cluster up with this `conclave`, and prints the secret of oauth2-proxy.
create_application() {
  local api=http://localhost:8080/v1/accounts/default token
  "$@" setup --organization Fernway --username maya --email maya@example.com --url http://localhost:8080 --password-stdin \
    <<< "$trial_password" > /dev/null
  token=$(browse "$api/sign-in" --json "{\"login\": \"maya\", \"password\": \"$trial_password\"}" | jq -r .access_token)
  browse "$api/clients" -H "Authorization: Bearer $token" \
    --json '{"id": "oauth2-proxy", "name": "App", "redirect_uris": ["http://localhost:4180/oauth2/callback"]}' | jq -r .client_secret
}

check_application() {
  until_ok 60 browse -o /dev/null http://localhost:4180/ping || die "the application does not start"
  [ "$(sign_in_at http://localhost:4180/oauth2/start 000000000001 maya "$trial_password")" = Authenticated ] ||
    die "the browser is not signed in to the application"
}
