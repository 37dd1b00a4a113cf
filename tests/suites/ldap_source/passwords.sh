# shellcheck shell=bash disable=SC2154
# Samba's sub-codes, its lockout, and changes of first passwords. Sourced by run.sh, whose variables they use.

has_cause() { api 200 GET "/users/$1/sign-in-failures" | holds "any(.failures[]; .cause == \"$2\")"; }

# samba_value USER ATTRIBUTE
samba_value() { samba-tool user show "$1" --attributes="$2" -s "$samba_conf" | sed -n "s/^$2: //p"; }

has_failures() { [ "$(samba_value "$1" badPwdCount)" = "$2" ] || die "$1 has not $2 failures: $(samba_value "$1" badPwdCount)"; }

# Sends a wrong password past Conclave.
guess_at_samba() { ! LDAPTLS_CACERT=$work/ca.pem ldapwhoami -x -H ldaps://127.0.0.1 -D "$1@example.com" -w wrong > /dev/null 2>&1; }

# replace_password STATUS LOGIN NEW
replace_password() {
  expect "$1" POST "$(next_url)/password" '' \
    "$(jq -cn --arg l "$2" --arg c "$password" --arg n "$3" '{login: $l, current_password: $c, new_password: $n}')"
}

check_locked_entry() {
  tool user create lena "$password"
  sign_in 200 lena > /dev/null
  for _ in 1 2 3 4 5; do guess_at_samba lena; done
  for _ in 1 2 3 4 5 6; do sign_in 401 lena | holds '.code == "bad_credentials"'; done
  has_cause lena directory_locked
  tool user unlock lena
  sign_in 200 lena > /dev/null

  tool group addmembers 'Protected Users' lena
  sign_in 401 lena > /dev/null
  has_cause lena directory_restricted
  say "Samba: the help desk sees a locked entry and a protected user, and neither is locked out here"
}

check_lockout_prevention() {
  local url guesses=()
  tool user create gus "$password"
  sign_in 200 gus > /dev/null
  for _ in 1 2 3 4 5 6; do sign_in 401 gus wrong > /dev/null; done
  has_failures gus 4
  has_cause gus directory_lockout_prevented
  tool user unlock gus
  sign_in 200 gus > /dev/null

  # This entry has no user, and all nodes get their guesses at once.
  tool user create hal "$password"
  for url in "${urls[@]}" "${urls[@]}" "${urls[@]}"; do
    expect 401 POST "$url/v1/accounts/$account/sign-in" '' '{"login": "hal", "password": "wrong"}' > /dev/null &
    guesses+=("$!")
  done
  for url in "${guesses[@]}"; do wait "$url"; done
  has_failures hal 4

  # The service account may not read a fine-grained policy.
  change_provider '{"assume_strict_lockout": true}'
  tool user create ida "$password"
  tool domain passwordsettings pso create strict 1 --account-lockout-threshold=3
  tool domain passwordsettings pso apply strict ida
  for _ in 1 2 3 4; do sign_in 401 ida wrong > /dev/null; done
  has_failures ida 2
  tool domain passwordsettings pso delete strict
  say "Samba: wrong passwords stop one short of the threshold, also in parallel and with a hidden policy"
}

check_first_password() {
  tool user create nora "$password" --must-change-at-next-login
  change_provider '{"change_passwords": false, "password_url": "https://passwords.example.com/"}'
  replace_password 403 nora 'Another kettle 7' | holds '.password_url == "https://passwords.example.com/"'

  change_provider '{"change_passwords": true}'
  sign_in 403 nora | holds '.code == "password_expired"'
  replace_password 400 nora aB1 | holds '[.breaches[].code] == ["too_short"]'
  replace_password 400 nora aaaaaaaaaaaaaa | holds '[.breaches[].code] == ["not_complex"]'
  replace_password 400 nora "$password" | holds '[.breaches[].code] == ["reused"]'
  replace_password 204 nora 'Another kettle 7' > /dev/null
  sign_in 200 nora 'Another kettle 7' > /dev/null
  has_failures nora 0
  change_provider '{"change_passwords": false, "password_url": null}'
  say "Samba: a first password is changed at the controller, which applies its policy"
}

check_passwords() {
  local name
  tool domain passwordsettings set --account-lockout-threshold=5
  check_locked_entry
  check_lockout_prevention
  check_first_password
  tool domain passwordsettings set --account-lockout-threshold=0
  for name in lena gus hal ida nora; do tool user delete "$name"; done
}
