server:
  port: 8080
  servlet:
    session:
      timeout: 45m
storefront:
  languages: en,de,zh
  quotes-per-minute: 120
  guest-checkout: true

# Until the new page is translated
storefront.banner.text-key: banners/old-prices

---
spring:
  config:
    activate:
      on-profile: docker
registry:
  serverUrl: http://registry:7100/members/
