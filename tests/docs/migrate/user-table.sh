# shellcheck shell=bash
# The table has a user for each form of hash that the page describes.

prepare() {
  sign_in_cli
  python3 - << 'EOF' > users.csv
from base64 import b64encode
from hashlib import md5, pbkdf2_hmac, sha1, sha256

password = b"KettleOnShelf9"
hashes = {
    "mara": "pbkdf2_sha256$1000$salt$" + b64encode(pbkdf2_hmac("sha256", password, b"salt", 1000)).decode(),
    "md5": "md5$$" + md5(password).hexdigest(),
    "sha1": "sha1$salt$" + sha1(b"salt" + password).hexdigest(),
    "sha256": "{SSHA256}" + b64encode(sha256(password + b"salt").digest() + b"salt").decode(),
}
print("id,email,email_verified,name,password_hash,active,roles")
for number, (name, text) in enumerate(hashes.items(), 42):
    print(f"{number},{name}@example.com,2026-01-02 03:00:00,{name},{text},t,editor")
EOF
}

all_sign_in() {
  local name
  for name in mara md5 sha1 sha256; do sign_in "$name@example.com" KettleOnShelf9; done
}
after 'conclave import users.csv' all_sign_in

an_export_has_the_new_hash() {
  conclave export --format conclave --with-passwords --out account.jsonl
  jq -se 'any(.legacy_id == "42" and (.password_hash | startswith("$argon2id$")))' account.jsonl
}
after 'conclave app create' an_export_has_the_new_hash
