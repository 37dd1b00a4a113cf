# shellcheck shell=bash
rewrite https://chat.example.com/scim/v2 http://127.0.0.1:8080/scim/v2

prepare() {
  create_scim_application
  sign_in_cli
  create_user amara
  conclave group create Support
  conclave group add Support amara
  conclave app create chat --name Chat --redirect-uri https://chat.example.com/callback --set 'access.groups=["Support"]'
}

before 'provisioning users' eventually is_provisioned chat amara
