# Run `npm run release` first, then: docker build -t commitbridge:0.5.0 release
FROM debian:bookworm-slim
ARG TARGETARCH
COPY --chmod=0755 commitbridge-*-linux-${TARGETARCH} /usr/local/bin/commitbridge
COPY commitbridge-*-linux.LICENSES commitbridge-*-linux-${TARGETARCH}.cdx.json /usr/share/doc/commitbridge/
RUN install -d -m 0750 -o 1000 -g 1000 /run/commitbridge
USER 1000:1000
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=6s --start-period=10s \
  CMD ["commitbridge", "check", "--endpoint", "127.0.0.1:7420"]
# The daemon handles signals itself, so it needs no init process. The root file system may be read-only.
ENTRYPOINT ["commitbridge"]
CMD ["serve", "--config", "/etc/commitbridge/config.yaml"]
