routing:
  solver:
    time-limit: 90s
    threads: ${ROUTING_THREADS:2}

---
spring:
  config:
    activate:
      on-profile: default
routing.map-file: maps/one-town.pbf

---
spring:
  config:
    activate:
      on-profile: docker
routing.map-file: /maps/europe.pbf
