# shellcheck shell=bash
own_nodes
varies '\b\d{4,}\b(?= +[\d/])' '\S*conclave-dev/' 'password +\S+'

start_dev() {
  local first=127.0.0.1:8080
  conclave dev --sample --port "${first#*:}" > dev.log 2>&1 &
  until grep -qs Ctrl-C dev.log; do
    kill -0 $! || { cat dev.log; return 1; }
    sleep 0.2
  done
  cat dev.log
  PASSWORD=$(awk '$1 == "password" { print $2 }' dev.log)
}
instead 'cargo run' start_dev

sign_in_to_the_demo() {
  URL=http://localhost:8080 ACCOUNT=default
  hosted_sign_in http://localhost:8100/sign-in maya.lindqvist@example.com | grep 'maya.lindqvist@example.com'
}
after 'cargo run' sign_in_to_the_demo

lose_a_node() { kill -9 "$(awk '$1 == 3 { print $4 }' dev.log)"; }
before 'TOKEN=' lose_a_node
rewrite "r7Kq2mXv9TbLw4NcY8sHd3Fz\"}'" "'\"\$PASSWORD\"'\"}'"
