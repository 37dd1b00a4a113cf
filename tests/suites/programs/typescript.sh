# shellcheck shell=bash
# Replaces the release's sidecar of docs/connect/typescript.md, whose tools cannot build the SDK of a later release.
export npm_config_audit=false npm_config_update_notifier=false
after 'node server.js' eventually grep -q notes server.log

prepare() { cp "$TARBALL" .; }
