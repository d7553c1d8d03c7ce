FROM debian:13

# The same packages as on any other machine.
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates
COPY script/bootstrap /opt/config-center/script/bootstrap
COPY tests/requirements.txt /opt/config-center/tests/requirements.txt
RUN /opt/config-center/script/bootstrap test lint sanitizers services faults console operations clients editor

# The clone is mounted, and belongs to a user of the host.
RUN git config --system --add safe.directory '*'
ENV LANG=C.UTF-8 CCACHE_DIR=/var/cache/ccache
