server:
  port: 8082
spring:
  datasource:
    url: jdbc:mysql://db.dev.petclinic.example/visits
    hikari:
      # Per instance; 200 in all at most.
      maximum-pool-size: 10
petclinic:
  visit-minutes: 30
  online-booking: false
  reminder-hours: 24
