# One server that also monitors its host.
#   COMMIT=$(git rev-parse HEAD) docker compose -f config/package/compose.yaml up -d
#   docker compose -f config/package/compose.yaml exec belfry belfry open --data /var/lib/belfry
name: belfry
services:
  belfry:
    image: belfry
    build:
      context: ../..
      dockerfile: config/package/Dockerfile
      args: [COMMIT]
    restart: unless-stopped
    stop_grace_period: 60s
    hostname: belfry
    ports:
      - 127.0.0.1:2353:2353
      - 127.0.0.1:4317:4317
      - 127.0.0.1:4318:4318
    environment:
      BELFRY_SERVER__DEFAULT_ALIASES: 0.0.0.0:4317,0.0.0.0:4318
      BELFRY_SERVER__PUBLIC_URL: http://127.0.0.1:2353
      BELFRY_HOST__ROOT: /host
    volumes:
      - data:/var/lib/belfry
      - /:/host:ro
      - /var/log:/var/log:ro
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    healthcheck:
      test: [CMD, belfry, status, --quiet, --data, /var/lib/belfry]
      interval: 30s
      start_period: 1m
volumes:
  data:
