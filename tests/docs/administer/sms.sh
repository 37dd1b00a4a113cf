# shellcheck shell=bash
create_maya() {
  curl -fsS "$URL/v1/accounts/$ACCOUNT/users" -H "Authorization: Bearer $TOKEN" --json '{"name": "maya", "password": "KettleOnShelf9"}'
}
after 'python3 gateway.py' eventually curl -s http://127.0.0.1:8088
after 'sms/test' create_maya
# Instead of waiting for 30 seconds.
rewrite 'sleep 30' ':'
after '/confirm' api DELETE users/maya/lockout
