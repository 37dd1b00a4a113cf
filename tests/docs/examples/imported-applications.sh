# shellcheck shell=bash
prepare() {
  sign_in_cli
  conclave app create shop --redirect-uri https://shop.example.com/callback
  ensure_role shop:orders-read
  create_user mara shop:orders-read
}
