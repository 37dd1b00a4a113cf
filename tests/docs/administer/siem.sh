# shellcheck shell=bash
prepare() { sign_in_cli; }

fails_to_sign_in() {
  create_user ivan
  sign_in ivan 'not the password' || true
  eventually grep -q session.refuse events.jsonl
}
after 'python3 receiver.py' eventually curl -s http://127.0.0.1:8088
after 'POST webhooks' fails_to_sign_in
after history.jsonl grep -q session.refuse history.jsonl
after polled.jsonl grep -q session.refuse polled.jsonl
