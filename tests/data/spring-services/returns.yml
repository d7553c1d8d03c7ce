returns:
  window-days: 14
  print-at-home: true

---
spring:
  config:
    activate:
      on-profile: docker
server:
  port: 7240
parcels:
  max-weight-kg: 20

