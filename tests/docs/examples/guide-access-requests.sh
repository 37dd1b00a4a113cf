# shellcheck shell=bash disable=SC2016
own_nodes
# There is no terminal on which to type the password.
rewrite '--username' '--password-stdin <<< "$PASSWORD" --username'
scim_address=127.0.0.1:8095
rewrite '--port 8095' "--port ${scim_address#*:}"

prepare() { start_dev --nodes 1; }

before 'provisioning set' eventually curl -s "http://$scim_address/v2/Users"

ines_is_active() { find_ines | jq -e ".[0].active == $1"; }
before 'after the approval' eventually ines_is_active true

# No request is shorter than five minutes, so the administrator moves the end date.
skip_the_wait() {
  conclave group add 'AWS developers' ines.costa --expires "$(date -u -d '5 seconds' +%FT%TZ)" > /dev/null
  eventually ines_is_active false
}
rewrite 'sleep 305' skip_the_wait
