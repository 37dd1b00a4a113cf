http:
  routers:
    application:
      rule: Host(`{{host}}`)
      middlewares: [conclave]
      service: application
  middlewares:
    conclave:
      forwardAuth:
        address: {{conclave}}{{path}}
        trustForwardHeader: false
        authResponseHeaders: [Remote-User, Remote-Id, Remote-Email, Remote-Name, Remote-Groups]
  services:
    application:
      loadBalancer:
        servers:
          - url: http://{{upstream}}
