# shellcheck shell=bash
prepare() {
  sign_in_cli
  export SIEM_TOKEN=token-of-the-siem
}

fails_to_sign_in() {
  eventually curl -s http://127.0.0.1:8088
  create_user ivan
  sign_in ivan 'not the password' || true
  eventually grep -q session.refuse events.jsonl
  jq -es 'any(.status_detail == "wrong password" and .user.name == "ivan")' events.jsonl
}
after 'python3 receiver.py' fails_to_sign_in
after history.jsonl grep -q session.refuse history.jsonl

polls() { api GET 'audit/ocsf?limit=200&cursor=' | jq -e '.resume and any(.items[]; .metadata.event_code == "session.refuse")'; }
after history.jsonl polls
