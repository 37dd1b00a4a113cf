# shellcheck shell=bash

needs git
export CHECKOUT=$PROJECT
rewrite '--port 8090' "--port $(cut -d : -f 2 <<< 127.0.0.1:8090)"
after orders:app eventually curl -sf http://127.0.0.1:8090/openapi.json

the_page_shows_the_sample() { [[ $(< "$PROJECT/docs/connect/python.md") == *"$(tail -n +3 orders.py)"* ]]; }
after 'pip install' the_page_shows_the_sample

the_shop_may_not_refund() {
  curl -sS -X POST http://127.0.0.1:8090/orders/1001/refund -H "Authorization: Bearer $ACCESS_TOKEN" |
    grep 'Missing permission: orders:refund'
}
after grant_type=client_credentials the_shop_may_not_refund
