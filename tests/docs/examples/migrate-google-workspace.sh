# shellcheck shell=bash

prepare() {
  sign_in_cli
  cat > google-users.csv << 'EOF'
First Name [Required],Last Name [Required],Email Address [Required],Password [Required],Org Unit Path [Required],Status [READ ONLY],2sv Enrolled [READ ONLY]
Mara,Berg,mara.berg@example.com,****,/,Active,True
Olu,Adeyemi,olu.adeyemi@example.com,****,/Sales,Suspended,False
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
before '--update' sed -i '/^Mara/s/Active/Suspended/' google-users.csv
after '--update' has_status mara.berg@example.com disabled
