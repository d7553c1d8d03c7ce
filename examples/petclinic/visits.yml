server:
  port: 8082
spring:
  datasource:
    url: jdbc:mysql://db.dev.petclinic.example/visits
    hikari:
      # For each instance. The database accepts 200 connections.
      maximum-pool-size: 10
petclinic:
  visit-minutes: 30
  online-booking: false
  reminder-hours: 24
