# shellcheck shell=bash
rewrite /var/lib/conclave/data "$PWD/restored"
rewrite s3://acme-backups/conclave "$SCRATCH/target"
mkdir -p "$SCRATCH/target"
setting "backup_target = '$SCRATCH/target'"

# The cluster is only seconds old.
rewrite '10m ago' "\$POINT"
rewrite '--to 48211' "--to \$POINT"
find_a_point_with_the_users() {
  POINT=$(conclave backup save point.backup --json | jq -er .revision)
  ensure_role after-the-point
  eventually conclave backup restore "$SCRATCH/target" --to "$POINT" --dry-run
}
wait_for_a_full_backup() { eventually conclave backup verify "$SCRATCH/target"; }
after 'backup check' wait_for_a_full_backup
before 'backup list' find_a_point_with_the_users

a_truncated_file_is_rejected() {
  head -c 1500 cluster.backup > truncated.backup
  if conclave backup verify truncated.backup; then return 1; fi
}
after 'verify cluster.backup' a_truncated_file_is_rejected

lose_the_node() {
  kill %1 && wait %1
  export CONCLAVE_KEY_FILE=$SCRATCH/data.kek
}
before '--data-dir' lose_the_node

the_restored_node_has_the_users() {
  conclave start --data-dir restored > restored.log 2>&1 &
  eventually sign_in "$ADMIN"
}
after '--data-dir' the_restored_node_has_the_users
