# shellcheck shell=bash
runs_on_sample
prepare() {
  sign_in_cli
  api POST groups '{"name": "Forum admins"}'
  conclave app create forum --redirect-uri https://forum.example.com/callback
}
