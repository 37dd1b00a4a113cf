# shellcheck shell=bash disable=SC2154
# Builds and starts the application in orders/: keycloak-js and Spring Boot. Sourced by run.sh.

build_orders() {
  local static=$work/orders/static
  mkdir -p "$static"
  (cd "$work" && npm pack --silent keycloak-js@26.2.5 > /dev/null)
  tar -xzf "$work"/keycloak-js-*.tgz -C "$static" --strip-components 1 package/lib
  sed "s|KEYCLOAK_URL|http://127.0.0.1:$PORT|" "$suite/orders/index.html" > "$static/index.html"

  mvn -q -B -f "$suite/orders/pom.xml" dependency:build-classpath -Dmdep.outputFile="$work/classpath"
  javac -cp "$(< "$work/classpath")" -d "$work/orders" "$suite/orders/Orders.java"
}

start_orders() {
  local jwt=spring.security.oauth2.resourceserver.jwt
  java -XX:TieredStopAtLevel=1 -Djava.io.tmpdir="$work" -cp "$work/orders:$(< "$work/classpath")" orders.Orders \
    --server.address=127.0.0.1 --server.port=$((PORT + 4)) \
    "--$jwt.issuer-uri=http://127.0.0.1:$PORT/realms/demo" "--$jwt.audiences=orders-api" > "$work/orders.log" 2>&1 < /dev/null &
  printf '%s' "$!" > "$work/pid-3"
  until_ok 300 grep -q 'Started Orders' "$work/orders.log" || die "Spring Boot did not start: $(tail -n 30 "$work/orders.log")"
}
