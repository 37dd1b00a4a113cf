# shellcheck shell=bash
# tests/docs/examples/migrate-*.md have a whole move from Auth0, Entra ID and Google Workspace.
export AUTH0_CLIENT_SECRET=Hn4Zt7-cQe1Vb8Ls0Xw5Ky2Rm9Pd3Fg6_Ja7Tu4Nc1Eo8Bi5Sx2Wq9Yh6Dk3Mv0G

prepare() {
  sign_in_cli
  cat > okta-users.csv << 'EOF'
User,Login,Status,Activation Date,Authentication Source,Last Login,Last Password Change
Mara Berg,mara.berg@example.com,ACTIVE,2024-03-04 10:00:00,OKTA,2026-03-04 10:00:00,2025-03-04 10:00:00
Olu Adeyemi,olu.adeyemi@example.com,SUSPENDED,2024-03-04 10:00:00,OKTA,,
EOF
  cp "$PROJECT/tests/data/import/auth0.ndjson" hashes.ndjson
  jq -nc '{user_id: "auth0|6957300000000000000000a1", email: "mara.lindqvist@example.com", email_verified: true, name: "Mara Lindqvist"}' > users.ndjson
}

has_status() { api GET "users/$1" | jq -e --arg status "$2" '.status == $status'; }

has_group() { api GET 'users?group=Treasury' | jq -e '.items[0].email == "mara.berg@example.com"'; }

after '--dry-run' has_status mara.berg@example.com active
after '--dry-run' has_status olu.adeyemi@example.com disabled
after 'conclave import groups.csv' has_group
before '--update' sed -i '/^Mara/s/ACTIVE/DEPROVISIONED/' okta-users.csv
after '--update' has_status mara.berg@example.com disabled
after 'conclave import users.ndjson' sign_in mara.lindqvist@example.com KettleOnShelf9
