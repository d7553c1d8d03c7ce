server:
  port: 8081
spring:
  datasource:
    url: jdbc:mysql://db.dev.petclinic.example/customers
    hikari:
      maximum-pool-size: 10
petclinic:
  owners-per-page: 20
  pet-photos: false
