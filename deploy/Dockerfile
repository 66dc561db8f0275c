# docker build -f deploy/Dockerfile -t commitbridge:0.5.0 .
FROM node:24-bookworm-slim AS build
WORKDIR /build
COPY package.json package-lock.json ./
RUN npm ci
COPY tsconfig.json LICENSE ./
COPY scripts/build.mjs scripts/
COPY scripts/lib/bundle.mjs scripts/lib/licenses.mjs scripts/lib/
COPY src src
COPY proto proto
RUN npm run build

FROM node:24-bookworm-slim
ENV NODE_ENV=production
WORKDIR /opt/commitbridge
COPY --from=build /build/package.json ./
COPY --from=build /build/dist dist
RUN ln -s /opt/commitbridge/dist/main.js /usr/local/bin/commitbridge \
    && mkdir /run/commitbridge && chown node:node /run/commitbridge && chmod 0750 /run/commitbridge
USER node
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=6s --start-period=10s \
  CMD ["commitbridge", "check", "--endpoint", "127.0.0.1:7420"]
# The daemon handles signals itself, so it needs no init process. The root file system may be read-only.
ENTRYPOINT ["commitbridge"]
CMD ["serve", "--config", "/etc/commitbridge/config.yaml"]
