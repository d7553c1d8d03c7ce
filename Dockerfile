# The images of the server and of the agent. They have no shell and no package manager: docs/operators/containers.md.
#
#   docker build -t config-center .                        compiles the source in this directory
#   docker build -t config-center-agent --target agent .
#   docker build -t config-center - < config-center-images-VERSION-ARCHITECTURE.tgz      from a release, in seconds
#
# That archive of script/package has the files of both images, and this file with FILES=package. It needs BuildKit, which
# is the default since Docker 23.
ARG FILES=source
ARG BASE_IMAGE=debian:bookworm-slim
ARG MICROMAMBA_IMAGE=mambaorg/micromamba:2

FROM $MICROMAMBA_IMAGE AS micromamba

FROM $BASE_IMAGE AS source
COPY --from=micromamba /bin/micromamba /usr/local/bin/
RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates
WORKDIR /source
COPY script/bootstrap script/bootstrap
RUN script/bootstrap build
COPY . .
ARG REVISION=unknown
# With these caches, the next build compiles only what has changed, and downloads nothing.
RUN --mount=type=cache,target=/root/.cache \
    --mount=type=cache,target=/root/.npm \
    --mount=type=cache,target=/root/.cargo/registry \
    script/package --skip-tests --output /packages
RUN for image in server agent; do \
      mkdir -p /images/$image && tar -xzOf /packages/*.tgz $image.tar | tar -x -C /images/$image || exit; \
    done

FROM scratch AS package
ADD server.tar /images/server
ADD agent.tar /images/agent

FROM $FILES AS files

FROM scratch AS common
ARG VERSION=unknown
ARG REVISION=unknown
ARG CREATED=unknown
LABEL org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="$VERSION" \
      org.opencontainers.image.revision="$REVISION" \
      org.opencontainers.image.created="$CREATED"
ENV PATH=/app HOME=/tmp
# A number, since Kubernetes' runAsNonRoot believes nothing else.
USER 10001:10001
STOPSIGNAL SIGTERM

FROM common AS agent
COPY --from=files /images/agent /
LABEL org.opencontainers.image.title="config-center-agent" \
      org.opencontainers.image.description="Keeps files up to date from config-center"
ENTRYPOINT ["/app/config-center-agent"]

FROM common AS server
COPY --from=files /images/server /
LABEL org.opencontainers.image.title="config-center" \
      org.opencontainers.image.description="A distributed configuration center"
ENV DATA_DIR=/var/lib/config-center TEMP_DIR=/tmp \
    CONFIG_CENTER_SERVER_HOST=:: CONFIG_CENTER_MONITORING_PROMETHEUS_PORT=8849
# The API, gRPC for clients of Nacos, metrics, and the other nodes.
EXPOSE 8848 9848 8849 7848
VOLUME ["/var/lib/config-center"]
HEALTHCHECK --interval=5s --timeout=3s --start-period=20s --retries=3 \
  CMD ["/app/config-center", "node", "health", "--ready"]
ENTRYPOINT ["/app/config-center"]
CMD ["serve"]
