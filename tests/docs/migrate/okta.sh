# shellcheck shell=bash

prepare() {
  sign_in_cli
  cat > okta-users.csv << 'EOF'
User,Login,Status,Activation Date,Authentication Source,Last Login,Last Password Change
Mara Berg,mara.berg@example.com,ACTIVE,2024-03-04 10:00:00,OKTA,2026-03-04 10:00:00,2025-03-04 10:00:00
Olu Adeyemi,olu.adeyemi@example.com,SUSPENDED,2024-03-04 10:00:00,OKTA,,
EOF
}

has_status() { api GET "users/$1" | jq -e --arg status "$2" '.status == $status'; }

has_group() { api GET 'users?group=Treasury' | jq -e '.items[0].email == "mara.berg@example.com"'; }

are_imported() {
  has_status mara.berg@example.com active
  has_status olu.adeyemi@example.com disabled
}
after '--dry-run' are_imported
after 'conclave import groups.csv' has_group
before '--update' sed -i '/^Mara/s/ACTIVE/DEPROVISIONED/' okta-users.csv
after '--update' has_status mara.berg@example.com disabled
