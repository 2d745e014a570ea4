# One raftfs node; see docs/CONTAINERS.md. The context is the top of the tree.
ARG DEBIAN=12
FROM debian:$DEBIAN-slim AS build
RUN apt-get update && apt-get install -y --no-install-recommends make
COPY . /src
RUN make -C /src deps-run && make -C /src -j"$(nproc)" DESTDIR=/out install-bin

FROM debian:$DEBIAN-slim
# Debian 13 adds "t64" to some of these names; its packages provide the plain ones.
RUN apt-get update && apt-get install -y --no-install-recommends \
	fuse3 libarchive13 libbpf1 libconfuse2 libev4 libisal2 liblmdb0 libmicrohttpd12 \
	libnghttp2-14 libprotobuf-c1 libseccomp2 libsodium23 libssl3 \
	ca-certificates libc-ares2 libcurl4 libexpat1 libnettle8 && \
	rm -rf /var/lib/apt/lists/*
COPY --from=build /out/usr /usr
COPY contrib/docker/configure.sh /usr/bin/raftfs-configure
RUN useradd --system --user-group --uid 710 raftfs
VOLUME /var/lib/raftfs
EXPOSE 7101/tcp 7101/udp 7102/tcp 7103/udp
HEALTHCHECK CMD ["raftfs", "stat", "/"]
CMD ["raftfs-supervisor"]
