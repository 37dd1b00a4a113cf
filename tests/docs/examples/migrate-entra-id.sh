# shellcheck shell=bash

prepare() {
  sign_in_cli
  cat > entra-users.csv << 'EOF'
userPrincipalName,displayName,surname,mail,givenName,objectId,userType,accountEnabled
mberg@example.com,Mara Berg,Berg,mara.berg@example.com,Mara,5d0c1f2e-6a1b-4c3d-8e4f-0123456789a1,Member,True
olu.adeyemi@example.com,Olu Adeyemi,Adeyemi,,Olu,5d0c1f2e-6a1b-4c3d-8e4f-0123456789a2,Member,False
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
before '--update' sed -i '/^mberg/s/True/False/' entra-users.csv
after '--update' has_status mara.berg@example.com disabled
