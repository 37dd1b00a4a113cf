# docs/operate/kubernetes.md describes the installation. No value is a secret, and the chart generates none.

image:
  # Required: where you pushed the image.
  repository: ""
  # Default: the chart's appVersion. Quote a tag such as "1.0" or "0123456", which YAML would change.
  tag: ""
  # sha256:..., which takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Required: the URL at which browsers and applications reach Conclave. The first start stores it in the cluster.
url: ""

# Required: a Secret with authority.pem and conclave.kek, from `conclave init-secrets`.
existingSecret: ""

# The first start creates the first administrator, and closes public sign-up. Later starts change nothing.
bootstrap:
  # Disable it after the first start, if you want to delete the administrator's Secret.
  enabled: true
  # Required: the name of your organization.
  organization: ""
  # Required: a Secret with the keys username, password and, optionally, email.
  existingSecret: ""

replicas: 3
# To lower `replicas`, first run `conclave node remove` for the last pods' nodes. Then set this to the new number too.
confirmScaleDownTo: 0

# Kubernetes allows no change of these after the installation.
storage:
  size: 10Gi
  # Default: the cluster's default class.
  className: ""

# Node settings, as in docs/reference/configuration.md. A change restarts the pods, one at a time.
settings:
  log_format: json
  # Endpoints lag behind: requests still arrive for a moment after SIGTERM.
  shutdown_grace: 3s
  # The pod network of the ingress controller. Without it, all users share one rate limit, and are outside every network
  # of an access policy.
  # trusted_proxies: [10.42.0.0/16]

# The pod label whose value is each node's `zone`. Kubernetes 1.35 and later copy topology.kubernetes.io/zone and
# topology.kubernetes.io/region from a pod's Kubernetes node. A pod without the label has no zone.
zoneLabel: ""

# `zone` and `leaderPriority` (0 to 100) of each pod, by ordinal. Pods beyond the list have no zone and the priority 50.
# The list does not affect scheduling: name the zone in which each pod runs. A change restarts the pods, one at a time.
pods: []
# - {zone: eu-west-1a, leaderPriority: 100}
# - {zone: eu-west-1b}
# - {zone: eu-west-1c, leaderPriority: 0}

# Continuous backups. A bucket requires networkPolicy.egress.
backup:
  # s3://BUCKET/PREFIX, or the path of a ReadWriteMany volume in extraVolumeMounts.
  target: ""
  # Default: Amazon S3.
  endpoint: ""
  region: ""
  # A Secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  existingSecret: ""
  # Instead of keys: mounts a token of the service account, which STS exchanges for temporary ones.
  webIdentity:
    enabled: false
    roleArn: ""
    audience: sts.amazonaws.com
    # Default: AWS STS for Amazon S3, otherwise the endpoint above.
    stsEndpoint: ""

# Restores backup.target after all volumes were lost. While a name is set, the pods never form an empty cluster.
restore:
  # Any name that the target has not seen yet, such as today's date. Each name restores once.
  name: ""
  # The ID of a history or its cluster, in quotes. Required if the target has several, as after an earlier restore.
  history: ""
  # A revision, or a time such as 2026-03-02 09:14Z. Default: the newest point.
  to: ""
  # Otherwise, all API keys and client secrets are deleted.
  keepApiKeys: false
  # With `to`: enable no user or service account that was disabled or deleted since.
  keepDisabled: false
  # Continue if damage or a gap in the target loses changes.
  acceptLoss: false

serviceAccount:
  # Such as eks.amazonaws.com/role-arn, with which EKS mounts a web identity token itself.
  annotations: {}

# Replaces the image's public CA certificates, for example with a bundle that also has your private CA.
caBundle:
  configMap: ""
  key: ca-certificates.crt

service:
  type: ClusterIP
  port: 8080
  # For NodePort and LoadBalancer. With the default, Cluster, access policies, alerts and rate limits see the IP address of a
  # Kubernetes node. Local keeps the client's.
  externalTrafficPolicy: ""
  annotations: {}

# The LDAP server: the Service gets the ports 389 (StartTLS) and 636. The peers in networkPolicy.from may connect too.
ldap:
  enabled: false
  # Required: a Secret of the type kubernetes.io/tls, for the name at which applications reach the Service.
  tlsSecret: ""

# Routes the host of `url`, which must be a DNS name. Requires settings.trusted_proxies and networkPolicy.from.
ingress:
  enabled: false
  className: ""
  annotations: {}
  # Default: the ingress controller's own certificate.
  tlsSecret: ""
  # Paths with their pathType; `null` removes one. An Ingress cannot deny a path, so these are all but /metrics, /ready, /readyz
  # and /forward-auth. Proxies call that at the Service, because an Ingress rewrites the X-Forwarded-* headers that it reads.
  # Sign-in and My account work without /access, /api, /console, /iam, /scim, /setup and /v1.
  paths:
    /: Exact
    /.well-known: Prefix
    /access: Prefix
    /api: Prefix
    /auth/realms: Prefix
    /console: Prefix
    /device: Prefix
    /docs: Prefix
    /health: Prefix
    /iam: Prefix
    /me: Prefix
    /oidc: Prefix
    /realms: Prefix
    /saml: Prefix
    /openapi.json: Exact
    /ping: Exact
    /redoc: Exact
    /scim: Prefix
    /setup: Prefix
    /v1: Prefix
    # Endpoints and pages directly below an issuer without a path.
    /apps: Exact
    /authorize: Exact
    /device-authorization: Exact
    /factors: Exact
    /introspect: Exact
    /jwks.json: Exact
    /logout: Exact
    /par: Exact
    /password: Exact
    /register: Exact
    /registration: Exact
    /reset: Exact
    /revoke: Exact
    /token: Exact
    /userinfo: Exact

# Allows traffic between the nodes, DNS, and HTTP from this namespace.
networkPolicy:
  enabled: true
  # Further peers that may send HTTP requests: the ingress controller, Prometheus, proxies with forward auth.
  from: []
  # Further egress rules: the backup bucket and STS, the SMTP server, receivers of webhooks, identity providers, or your outbound proxy.
  egress: []

# Memory holds the whole state, and 19 MiB for each password being hashed.
resources:
  requests:
    cpu: 500m
    memory: 512Mi
  limits:
    memory: 2Gi

# Where the platform assigns IDs, as OpenShift does, set runAsUser, runAsGroup and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

# The chart adds each labelSelector.
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: kubernetes.io/hostname
    whenUnsatisfiable: DoNotSchedule
    nodeTaintsPolicy: Honor
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: ScheduleAnyway
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""

podLabels: {}
podAnnotations:
  prometheus.io/scrape: "true"
  prometheus.io/port: "8080"
  prometheus.io/path: /metrics

# For secret settings, such as CONCLAVE_OUTBOUND_PROXY_CREDENTIALS with a secretKeyRef. A variable that the chart sets is rejected.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# The name of the objects. Never change it after the installation: the volume claims are named after it.
fullnameOverride: ""
