# Three nodes on this machine, with HTTP on 127.0.0.1:8080 to 8082. scripts/cluster.sh drives it: `up` builds the
# image and makes the secrets when they are missing. By hand, with both there:
#
#   docker compose -f docker-compose.cluster.yml up -d
#   docker compose -f docker-compose.cluster.yml exec node-1 /conclave setup    # its link closes public sign-up
#
# The nodes find each other by the names in CONCLAVE_DISCOVER and make one cluster, in whatever order they start; with
# data they just go on. All of them hold the same two secrets, files that `conclave init-secrets` makes once.
#
# User 10001 must own them. Confirm your copy with `docker exec -i CONTAINER conclave keys confirm - < COPY/conclave.kek`.
#
# After all volumes are lost, restore before `up`. Add the settings of your bucket with a second file, as
# docs/operate/containers.md shows:
#
#   docker compose -f docker-compose.cluster.yml -f cluster-override.yml run --rm node-1 backup restore s3://BUCKET/PREFIX
#
# Two networks: `peers`, for the nodes among themselves and without a way out, and `front`, for the ports below, on
# which they do not reach each other. Cutting a node off `peers` parts it from the others while clients still reach it.
# Nothing is written outside the data folder, so no tmpfs is needed.
#
# Through the ports below, all clients have the IP address of Docker's gateway, also for access policies.
#
# From the environment of compose: CLUSTER_IMAGE, CLUSTER_SECRETS (a folder), CLUSTER_PORT_1 to _3. Their names do not
# begin with CONCLAVE_, because what does is a setting of a node.
x-settings: &settings
  CONCLAVE_DISCOVER: peer-1:9080,peer-2:9080,peer-3:9080
  CONCLAVE_AUTHORITY_FILE: /run/secrets/authority
  CONCLAVE_KEY_FILE: /run/secrets/key
  CONCLAVE_LOG_FORMAT: json

x-node: &node
  image: ${CLUSTER_IMAGE:-conclave}
  user: "10001:10001"
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  # A stopping node hands over and is done within 10 s.
  stop_grace_period: 15s
  mem_limit: 1g
  cpus: 1
  pids_limit: 512
  secrets: [authority, key]
  healthcheck:
    test: ["CMD", "/conclave", "health"]
    interval: 5s
    timeout: 6s
    retries: 3
    start_period: 60s
  logging:
    driver: json-file
    options: {max-size: 10m, max-file: "3"}

services:
  node-1:
    <<: *node
    environment:
      <<: *settings
      CONCLAVE_ADVERTISE_ADDRESS: peer-1:9080
      CONCLAVE_PUBLIC_URL: http://localhost:${CLUSTER_PORT_1:-8080}
    volumes: ["data-1:/var/lib/conclave"]
    ports: ["127.0.0.1:${CLUSTER_PORT_1:-8080}:8080"]
    networks:
      front:
      peers: {aliases: [peer-1]}

  node-2:
    <<: *node
    environment:
      <<: *settings
      CONCLAVE_ADVERTISE_ADDRESS: peer-2:9080
      CONCLAVE_PUBLIC_URL: http://localhost:${CLUSTER_PORT_2:-8081}
    volumes: ["data-2:/var/lib/conclave"]
    ports: ["127.0.0.1:${CLUSTER_PORT_2:-8081}:8080"]
    networks:
      front:
      peers: {aliases: [peer-2]}

  node-3:
    <<: *node
    environment:
      <<: *settings
      CONCLAVE_ADVERTISE_ADDRESS: peer-3:9080
      CONCLAVE_PUBLIC_URL: http://localhost:${CLUSTER_PORT_3:-8082}
    volumes: ["data-3:/var/lib/conclave"]
    ports: ["127.0.0.1:${CLUSTER_PORT_3:-8082}:8080"]
    networks:
      front:
      peers: {aliases: [peer-3]}

secrets:
  authority:
    file: ${CLUSTER_SECRETS:-./cluster-secrets}/authority.pem
  key:
    file: ${CLUSTER_SECRETS:-./cluster-secrets}/conclave.kek

volumes:
  data-1:
  data-2:
  data-3:

networks:
  peers:
    internal: true
  front:
    driver_opts:
      com.docker.network.bridge.enable_icc: "false"
