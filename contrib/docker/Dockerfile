# All programs of raftfs; see docs/CONTAINERS.md. The context is the top of the tree.
# `make image` gives a context whose folder "installed" has the programs already, and a
# base that has the packages. That build needs no compiler and no network.
ARG DEBIAN=12
ARG BASE=debian:$DEBIAN-slim
FROM $BASE AS build
COPY . /src
RUN [ -d /src/installed ] || { \
	apt-get update && apt-get install -y --no-install-recommends make && \
	make -C /src deps-run && make -C /src -j"$(nproc)" DESTDIR=/src/installed install-bin; }

FROM $BASE
# Debian 13 adds "t64" to some of these names; its packages provide the plain ones.
ARG PACKAGES="ca-certificates fuse3 libarchive13 libbpf1 libc-ares2 libconfuse2 libcurl4 \
	libev4 libexpat1 libisal2 libjansson4 liblmdb0 libmicrohttpd12 libmount1 libnettle8 \
	libnghttp2-14 libprotobuf-c1 libseccomp2 libsodium23 libssl3 mount passwd"
RUN apt-get satisfy --no-download "$(echo $PACKAGES | tr ' ' ,)" >/dev/null 2>&1 || { \
	apt-get update && apt-get install -y --no-install-recommends $PACKAGES && \
	rm -rf /var/lib/apt/lists/*; }
RUN useradd --system --user-group --uid 710 raftfs
COPY --from=build /src/installed/usr /usr
COPY contrib/docker/configure.sh /usr/bin/raftfs-configure
VOLUME /var/lib/raftfs
EXPOSE 7101/tcp 7101/udp 7102/tcp 7103/udp
HEALTHCHECK CMD ["raftfs", "stat", "/"]
CMD ["raftfs-supervisor"]
