pricing:
  fuel-surcharge: 0.085
  zones:
    - name: domestic
      base: 4.9
    - name: abroad
      base: 13

---
spring:
  config:
    activate:
      on-profile: docker
pricing:
  # A list is replaced as a whole
  zones:
    - name: test
      base: 1
