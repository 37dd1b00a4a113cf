# shellcheck shell=bash

prepare() {
  sign_in_cli
  api POST roles '{"name": "engineer", "permissions": ["notes:*"]}'
  create_user maya engineer
}

the_server_asks_for_a_token() {
  eventually curl -s http://127.0.0.1:8086
  curl -sS -D - -o /dev/null -X POST http://127.0.0.1:8086/mcp | grep -i '^www-authenticate: .*resource_metadata='
}
after server.py the_server_asks_for_a_token

authorize() {
  browse -G "$ISSUER/authorize" -d "client_id=$editor" -d redirect_uri=cursor://callback -d scope=openid+roles \
    -d resource=http://127.0.0.1:8086/mcp "${CODE_REQUEST[@]}" --proto-redir http
}

an_editor_calls_a_tool() {
  local pages request code
  # The forms of hosted pages are not below a root issuer.
  pages=$(curl -sS "$ISSUER/.well-known/openid-configuration" | jq -r '.authorization_endpoint | rtrimstr("/authorize")')
  editor=$(curl -sS "$ISSUER/register" \
    --json '{"client_name": "Editor", "redirect_uris": ["cursor://callback"], "token_endpoint_auth_method": "none"}' | jq -er .client_id)
  request=$(authorize | form_value r)
  request=$(browse "$pages/sign-in" -d "r=$request" -d login=maya -d "password=$PASSWORD" | form_value r)
  code=$(curl -sS -b "$SCRATCH/cookies" -D - "$pages/consent" -d "r=$request" -d answer=allow | code_of_redirect)
  ACCESS_TOKEN=$(curl -sS "$ISSUER/token" -d "client_id=$editor" -d "code=$code" "${CODE_EXCHANGE[@]}" | jq -er .access_token)
  ACCESS_TOKEN=$ACCESS_TOKEN PYTHONPATH=packages python3 - << 'EOF'
import asyncio, os
import httpx2
from mcp.client import Client
from mcp.client.streamable_http import streamable_http_client


async def main():
    async with httpx2.AsyncClient(headers={"Authorization": "Bearer " + os.environ["ACCESS_TOKEN"]}) as http:
        async with Client(streamable_http_client("http://127.0.0.1:8086/mcp", http_client=http)) as client:
            assert (await client.call_tool("my_roles", {})).structured_content == {"result": ["engineer"]}


asyncio.run(main())
EOF
}
after 'curl -s http://127.0.0.1:8086/.well-known' an_editor_calls_a_tool

# A registration ends with its key, not before.
the_editor_still_works() {
  api PATCH openid '{"registration": "off"}'
  authorize | grep 'name="r"'
}
before rotate-keys the_editor_still_works
the_editor_is_unknown() { if authorize | grep 'name="r"'; then return 1; fi; }
after rotate-keys the_editor_is_unknown
