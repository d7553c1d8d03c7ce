spring:
  config:
    activate:
      on-profile: default
labels:
  # Developers run several copies on one machine
  spool-directory: /tmp/${spring.application.name}-${random.uuid}

---
spring:
  config:
    activate:
      on-profile: docker
labels:
  spool-directory: /var/spool/labels
  dots-per-inch: 203
server.port: 7210
