# shellcheck shell=bash
rewrite maya.lindqvist@example.com "$ADMIN"
rewrite "read -rsp 'Password: ' PASSWORD" ':'
prepare() { create_user mara; }
after 'fernway-realm.json' grep -q argon2 fernway-realm.json
