# shellcheck shell=bash
needs node npm
export npm_config_audit=false npm_config_update_notifier=false
after 'node server.js' eventually grep -q notes server.log

prepare() {
  OUT=$SCRATCH/packages "$PROJECT/scripts/package.sh" npm
  cp "$SCRATCH"/packages/conclave-iam-*.tgz .
}
