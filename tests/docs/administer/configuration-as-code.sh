# shellcheck shell=bash
runs_on_sample
prepare() { sign_in_cli; }

export_matches() { conclave config diff -f exported.yaml; }
after 'config export' export_matches

# The page recommends client credentials for a pipeline.
become_pipeline() {
  conclave role create pipeline --template administrator
  api POST service-accounts '{"name": "pipeline", "roles": ["pipeline"]}'
  CONCLAVE_CLIENT_SECRET=$(conclave app create pipeline --type machine --service-account pipeline \
    --set api_access.service=true --json | jq -er .client_secret)

  export CONCLAVE_CLIENT_ID=pipeline CONCLAVE_CLIENT_SECRET
  unset CONCLAVE_TOKEN
}
before '--digest' become_pipeline
