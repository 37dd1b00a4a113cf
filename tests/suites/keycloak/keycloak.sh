# shellcheck shell=bash disable=SC2154
# A real Keycloak on loopback, with its database in $work. Sourced by run.sh and scripts/bench.sh.

keycloak_version=26.7.3
keycloak_home=$here/target/keycloak-$keycloak_version

# Sets JAVA_HOME to Java 25 or later.
use_java() {
  local home
  for home in "${JAVA_HOME:-}" /usr/lib/jvm/*; do
    if grep -qsE '^JAVA_VERSION="(2[5-9]|[3-9][0-9])' "$home/release"; then
      export JAVA_HOME=$home
      return
    fi
  done
  from_conda openjdk=25
  export JAVA_HOME=$here/target/openjdk-25/lib/jvm
}

# Call this before use_java: Maven needs the machine's own Java and its trusted certificates.
download_keycloak() {
  [ ! -e "$keycloak_home/version.txt" ] || return 0
  (cd "$work" && mvn -q -B dependency:copy -DoutputDirectory="$work" \
    "-Dartifact=org.keycloak:keycloak-quarkus-dist:$keycloak_version:tar.gz")
  mkdir -p "$keycloak_home.part"
  tar -xzf "$work"/keycloak-quarkus-dist-*.tar.gz -C "$keycloak_home.part" --strip-components 1
  mv -T "$keycloak_home.part" "$keycloak_home"
}

install_keycloak() {
  download_keycloak
  use_java
  # These processes end before the optimizing compiler pays off.
  export JAVA_OPTS_APPEND=-XX:TieredStopAtLevel=1
  export KC_DB_URL="jdbc:h2:file:$work/keycloak;NON_KEYWORDS=VALUE"
  if [ ! -e "$keycloak_home/ready" ]; then
    kc build --db dev-file
    touch "$keycloak_home/ready"
  fi
}

# kc COMMAND...: runs kc.sh. Keycloak must be stopped, because it locks the database.
kc() { "$keycloak_home/bin/kc.sh" "$@" > "$work/kc.log" 2>&1 || die "kc.sh $1: $(tail -n 30 "$work/kc.log")"; }

# start_keycloak PORT
start_keycloak() {
  KC_BOOTSTRAP_ADMIN_USERNAME=admin KC_BOOTSTRAP_ADMIN_PASSWORD=change-me "$keycloak_home/bin/kc.sh" start --optimized \
    --cache local --http-enabled true --http-host 127.0.0.1 --http-port "$1" --hostname "http://127.0.0.1:$1" \
    > "$work/keycloak.log" 2>&1 < /dev/null &
  printf '%s' "$!" > "$work/pid-4"

  local deadline=$((SECONDS + 600))
  until curl -fs -o /dev/null --max-time 30 "http://127.0.0.1:$1/realms/master"; do
    if ! kill -0 "$(pid_of 4)" || ((SECONDS > deadline)); then
      die "Keycloak did not start: $(tail -n 30 "$work/keycloak.log")"
    fi
    sleep 1
  done
}

stop_keycloak() {
  kill "$(pid_of 4)"
  wait "$(pid_of 4)" || true
  rm "$work/pid-4"
}

# Puts a signed-in kcadm.sh on the path. It keeps its session in $work.
use_kcadm() {
  export PATH=$keycloak_home/bin:$JAVA_HOME/bin:$PATH KC_OPTS="-Duser.home=$work $JAVA_OPTS_APPEND"
  kcadm.sh config credentials --server "http://127.0.0.1:$PORT" --realm master --user admin --password change-me
}
