# docker build -f config/package/Dockerfile -t belfry .       (needs no network but the package registries)
# docker run -p 127.0.0.1:2353:2353 -v belfry:/var/lib/belfry -v /:/host:ro --pid host -e BELFRY_HOST__ROOT=/host belfry
FROM debian:12 AS build
RUN apt-get update -q && apt-get install -q -y --no-install-recommends make git ca-certificates
COPY . /src
# The host's build tree would claim that the dependencies are installed.
RUN rm -rf /src/build /src/web/node_modules /src/web/dist && make -C /src install DESTDIR=/out PREFIX=/usr

FROM debian:12-slim
RUN apt-get update -q && apt-get install -q -y --no-install-recommends ca-certificates && rm -rf /var/lib/apt/lists/* \
    && useradd --system --home-dir /var/lib/belfry belfry && install -d -o belfry -g belfry /var/lib/belfry
COPY --from=build /out/usr/bin/belfry /usr/bin/belfry
COPY --from=build /out/usr/share/doc/belfry /usr/share/doc/belfry
USER belfry
VOLUME /var/lib/belfry
EXPOSE 2353 4317 4318
ENTRYPOINT ["/usr/bin/belfry"]
# what is published decides who reaches it; everybody but this machine needs a key or a login all the same
CMD ["serve", "--data", "/var/lib/belfry", "--listen", "0.0.0.0:2353", "--i-know-this-is-open"]
