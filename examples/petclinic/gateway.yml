server:
  port: 8080
petclinic:
  public-url: https://dev.petclinic.example
  routes:
    customers: /api/customers/**
    vets: /api/vets/**
    visits: /api/visits/**
  # Of each request to a service.
  timeout: 10s
  retries: 0
