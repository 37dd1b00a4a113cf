# shellcheck shell=bash
own_nodes
varies '(?<=encrypts) +\d+ +\d+' '\b[0-9a-f]{16}\b'

prepare() {
  start_three_nodes
  URL=http://localhost:8080
  conclave openid base "$URL"
  create_account
  api POST clients '{"name": "Wiki"}'
  sign_in_cli
}

reload_everywhere() {
  local node
  for node in 2 3; do cp node-1.kek "node-$node.kek"; done
  for node in 1 2 3; do conclave keys reload --config "node-$node.toml"; done
}
after 'keys add' reload_everywhere
rewrite /media/safe/conclave.kek copy.kek
before 'keys confirm' cp node-1.kek copy.kek
after 'keys promote' reload_everywhere
after 'keys drop' reload_everywhere
after 'certs revoke' eventually members_show '^3 voters, can lose 1'

the_old_token_is_rejected() { if api GET users; then return 1; fi; }
after '"immediately"' the_old_token_is_rejected
