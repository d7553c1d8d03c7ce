registry:
  host: localhost
  # It does not register with itself
  joinOnStart: false
  leaseSeconds: 20
  serverUrl: http://${registry.host}:${server.port}/members/

server:
  port: 7100


