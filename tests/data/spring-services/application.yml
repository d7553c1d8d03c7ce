# What all services of the parcel network share. A service's own file wins.

parcels:
  currency: EUR
  # A parcel that is heavier or longer than this is freight, which has its own price list, its own vehicles and its own terms, and which none of these services accepts
  max-weight-kg: 31.5
  max-length-cm: 120
  holidays: classpath*:calendars/*.ics
  retry:
    attempts: 4
    # Doubles after each attempt
    first-pause: 250ms
    multiplier: 2.0
    give-up-on-timeout: false

# The on-call team greps for these two lines, so they stay flat.
logging.level.com.example.parcels: INFO
parcels.cors.allowed-origins: "*"


server:
  max-http-request-header-size: 16KB
  forward-headers-strategy: native
  error:
    include-message: never

spring:
  jackson:
    default-property-inclusion: non_null
    time-zone: UTC
  task:
    execution:
      pool:
        core-size: 4
        queue-capacity: 0
  # Background: https://wiki.example.com/parcels/threads#virtual
  threads.virtual.enabled: false

# The same key twice, once with dots and once nested: two teams have added it.
audit.events.include: "*"
audit:
  events:
    include: '*'
    sample-rate: 1
  retention-days: 400

registry:
  # Scanners in the depots cannot resolve host names
  advertise-address: true

# December
---
spring:
  config:
    activate:
      on-profile: peak-season   
parcels.retry.attempts: 2
promises:
  next-day:
    enabled: false
    regions:
      islands: false
      mountains: false
      cities: true

---
spring:
  config:
    activate:
      on-profile: docker
audit:
  sink:
    url: "http://audit:7400/v2/events"

---
spring:
  config:
    activate:
      on-profile: postgres
  datasource:
    url: jdbc:postgresql://localhost:5432/parcels?sslmode=disable&connectTimeout=5
    username: parcels
    password: parcels
  flyway:
    locations: classpath:migrations/postgres