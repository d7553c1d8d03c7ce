spring:
  config:
    activate:
      on-profile: docker
depots:
  cut-off: "17:30"
  names:
    north: Lübeck
    east: 苏州
