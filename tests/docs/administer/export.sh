# shellcheck shell=bash
# shellcheck disable=SC2016
rewrite '--username maya.lindqvist' '--username "$ADMIN" --password-stdin <<< "$PASSWORD"'

prepare() {
  sign_in_cli
  create_user mara
}

before 'conclave login' unset CONCLAVE_URL CONCLAVE_ACCOUNT CONCLAVE_TOKEN
after 'fernway-realm.json' grep -q argon2 fernway-realm.json
after 'users.jsonl' grep -q mara@example.com users.jsonl
