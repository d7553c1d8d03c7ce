tracking:
  history-days: 90
  number-prefix: "00340"

---
spring:
  config:
    activate:
      on-profile: default
tracking:
  consumer-group: ${spring.application.name}-${random.int}

---
spring:
  config:
    activate:
      on-profile: docker
tracking:
  consumer-group: tracking
  history-days: 30
registry:
  serverUrl: http://registry:7100/members/
