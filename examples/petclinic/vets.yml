server:
  port: 8083
spring:
  datasource:
    url: jdbc:mysql://db.dev.petclinic.example/vets
petclinic:
  cache:
    ttl: 60s
    entries: 100
  specialties:
    - dentistry
    - radiology
    - surgery
