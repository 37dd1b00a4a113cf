# shellcheck shell=bash disable=SC2016
own_nodes
# There is no terminal on which to type the password.
rewrite '--username' '--password-stdin <<< "$PASSWORD" --username'

prepare() { start_dev --nodes 1; }

check_removal() {
  grep '"removed".*"The project is done","jacob.almeida".*"marta.weber"' access-review-3-logins.csv
  [ "$(conclave app users aws | grep -c jacob.almeida)" = 0 ]
}
after 'review evidence' check_removal

become_auditor() {
  URL=http://localhost:8080
  ACCOUNT=default
  TOKEN=$(sign_in "$ADMIN")

  create_user external auditor
  TOKEN=$(sign_in external)
  sign_in_cli
}
before 'RECORDED=' become_auditor
