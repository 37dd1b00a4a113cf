# shellcheck shell=bash
# tests/suites/workload runs the jobs of the recipes. Here, a mock stands in for GitHub, so that no node calls the real one.
needs openssl
GITHUB=http://127.0.0.1:8090
rewrite https://token.actions.githubusercontent.com "$GITHUB"
rewrite --github-repository-id "--issuer $GITHUB --github-repository-id"

prepare() {
  sign_in_cli
  python3 -B "$PROJECT/tests/suites/workload/issuer.py" "$GITHUB" > "$SCRATCH/github" 2>&1 &
  eventually grep -q idtoken "$SCRATCH/github"

  curl -fsS "$GITHUB/.well-known/openid-configuration" > discovery.json
  curl -fsS "$GITHUB/.well-known/jwks" > jwks.json
}

request_job_token() {
  local url bearer
  read -r url bearer < "$SCRATCH/github"
  ISSUER=$(curl -fsS "$URL/oidc/$ACCOUNT/.well-known/openid-configuration" | jq -er .issuer)
  curl -fsS "$url&audience=$ISSUER" -H "Authorization: Bearer $bearer" | jq -er .value > token.jwt
}

# What the page says of other platforms, and of testing a token.
the_token_is_accepted() {
  request_job_token
  curl -fsS "$ISSUER/token" -d grant_type=client_credentials -d scope=conclave -d client_id=iam-github \
    -d client_assertion_type=urn:ietf:params:oauth:client-assertion-type:jwt-bearer -d "client_assertion=$(cat token.jwt)"

  api POST clients/iam-github/federated-credentials \
    "{\"label\": \"Releases\", \"issuer\": \"$GITHUB\", \"claims\": {\"repository_id\": \"456789\", \"ref\": \"refs/tags/v*\"}}"
  conclave app federated-credentials test iam-github --token-file token.jwt --json |
    jq -e '.accepted and [.results[].failed_rule] == [null, "claim"]'
}
after 'app create iam-github' the_token_is_accepted

as_job() { env -u CONCLAVE_TOKEN CONCLAVE_CLIENT_ID=iam-github CONCLAVE_CLIENT_ASSERTION_FILE=token.jwt conclave "$@"; }
job_is_out() { ! as_job role list; }
before 'federated-credentials delete' as_job role list
after 'federated-credentials delete' job_is_out
