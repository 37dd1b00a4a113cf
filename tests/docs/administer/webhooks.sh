# shellcheck shell=bash
receives_user() {
  create_user amara
  eventually grep -q '^user.create user/' received.txt
}
after 'receiver.py 127' eventually curl -s http://127.0.0.1:8088
after '/test' receives_user
