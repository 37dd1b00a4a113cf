# shellcheck shell=bash
varies '(?<=revision  )\d+'
rewrite /var/lib/conclave/data "$PWD/restored"

a_truncated_file_is_rejected() {
  head -c 1500 cluster.backup > truncated.backup
  if conclave backup verify truncated.backup; then return 1; fi
}
after 'backup verify' a_truncated_file_is_rejected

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
