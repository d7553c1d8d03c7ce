# Every application also receives these keys, and can override them.
server:
  shutdown: graceful
management:
  endpoints:
    web:
      exposure:
        include: health,info,refresh
  tracing:
    sampling:
      probability: 1.0
logging:
  level:
    root: INFO
