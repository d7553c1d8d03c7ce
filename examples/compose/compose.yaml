# One node, to try it on this machine: docker compose up. For production: docs/operators/containers.md.
name: config-center

services:
  config-center:
    # Without this image, Compose builds it from the source.
    image: ${CONFIG_CENTER_IMAGE:-config-center}
    build: ../..
    ports:
      - 127.0.0.1:8848:8848 # the web console and all HTTP APIs
      - 127.0.0.1:9848:9848 # gRPC, for clients of Nacos 2 and 3
    volumes:
      - data:/var/lib/config-center
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    restart: unless-stopped

volumes:
  data: {}
