# Nodes speak to each other and ask for names; clients of this namespace speak HTTP to them. Whoever is elsewhere, an
# ingress controller or Prometheus, is added under `from` by its namespace. Add the backup bucket, the SMTP server
# and the receivers of webhooks and logout tokens under `egress`.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: conclave
  labels:
    app.kubernetes.io/name: conclave
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: conclave
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: conclave
      ports:
        - port: peers
    - from:
        - podSelector: {}
      ports:
        - port: http
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: conclave
      ports:
        - port: 9080
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
          protocol: TCP
