# Compiles Belfry from the source tree. docs/guide/install.md shows how to run the image.
#   docker build -f config/package/Dockerfile --build-arg COMMIT=$(git rev-parse HEAD) -t belfry .
FROM debian:12 AS build
RUN apt-get update -q && apt-get install -q -y --no-install-recommends make git ca-certificates
# make installs the compiler, Python and Node.js with it.
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY . /src
# Docker's legacy builder does not read Dockerfile.dockerignore, and the host's build tree would claim that the
# dependencies are installed.
RUN rm -rf /src/build /src/web/node_modules /src/web/dist && make -C /src deps
# The build context has no .git.
ARG COMMIT
RUN make -C /src install DESTDIR=/out PREFIX=/usr ${COMMIT:+COMMIT=$COMMIT}

FROM debian:12-slim
RUN apt-get update -q && apt-get install -q -y --no-install-recommends ca-certificates && rm -rf /var/lib/apt/lists/* \
    && useradd --system --home-dir /var/lib/belfry belfry && install -d -o belfry -g belfry /var/lib/belfry
# With --build-context build=DIRECTORY, these come from DIRECTORY/out and nothing is compiled.
COPY --from=build /out/usr/bin/belfry /usr/bin/belfry
COPY --from=build /out/usr/share/doc/belfry /usr/share/doc/belfry
USER belfry
VOLUME /var/lib/belfry
# Relative paths, such as an agent's --data ./belfry-agent, are in the volume.
WORKDIR /var/lib/belfry
EXPOSE 2353 4317 4318
ENTRYPOINT ["/usr/bin/belfry"]
# Remote clients always need a key or a login.
CMD ["serve", "--data", "/var/lib/belfry", "--listen", "0.0.0.0:2353", "--i-know-this-is-open"]
