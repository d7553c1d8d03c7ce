spring:
  application.name: shop
  config.import: config-center:prod/shop
