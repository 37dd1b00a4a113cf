# shellcheck shell=bash
export AUTH0_CLIENT_SECRET=Hn4Zt7-cQe1Vb8Ls0Xw5Ky2Rm9Pd3Fg6_Ja7Tu4Nc1Eo8Bi5Sx2Wq9Yh6Dk3Mv0G

prepare() {
  sign_in_cli
  cp "$PROJECT/tests/data/import/auth0.ndjson" hashes.ndjson
  jq -nc '{user_id: "auth0|6957300000000000000000a1", email: "mara.lindqvist@example.com", email_verified: true, name: "Mara Lindqvist"},
    {user_id: "auth0|tomas", email: "tomas.ferreira@example.com", blocked: true}' > users.ndjson
}

are_imported() {
  sign_in mara.lindqvist@example.com KettleOnShelf9
  api GET users/tomas.ferreira@example.com | jq -e '.status == "disabled"'
}
after 'conclave import users.ndjson' are_imported
after 'conclave export' jq -e 'any(.user_id == "6957300000000000000000a1" and .custom_password_hash.algorithm == "argon2")' users-0001.json
