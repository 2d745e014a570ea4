# What raftfs needs from Debian, in one place. Each name must exist in Debian 12 and 13.
# Those for `make run` must also exist in Ubuntu; runner/deps.sh translates bpftool.
#   build   to compile everything           run   for `make run`, nothing else
#   check   besides, for `make check`
BUILD_DEPS := gcc make pkgconf protobuf-compiler protobuf-c-compiler libprotobuf-c-dev \
	libconfuse-dev libev-dev libsodium-dev libssl-dev liblmdb-dev \
	libisal-dev libseccomp-dev libfuse3-dev libcmocka-dev systemtap-sdt-dev libnghttp2-dev \
	libarchive-dev libmicrohttpd-dev libc-ares-dev nettle-dev uthash-dev \
	libcurl4-openssl-dev libexpat1-dev libjansson-dev libmount-dev
BPF_DEPS   := clang llvm libbpf-dev linux-libc-dev bpftool
RUN_DEPS   := $(filter-out libcmocka-dev llvm,$(BUILD_DEPS) $(BPF_DEPS)) curl fuse3 procps
CHECK_DEPS := acl attr e2fsprogs git iproute2 jq libc6-dev libcap2-bin nftables openssl python3 \
	rsync strace tar tini util-linux xz-utils
# besides, for `make lint`
LINT_DEPS  := clang-format-19 clang-tidy cppcheck eslint mandoc mypy pyflakes3 python3 shellcheck
# besides, for the other system tests
SYSTEM_DEPS := chromium curl dnsmasq-base libarchive-tools logrotate python3-grpcio \
	python3-protobuf systemd samba samba-vfs-modules smbclient python3-smbc \
	nfs-ganesha nfs-ganesha-vfs rpcbind keepalived libnfs-utils btrfs-progs xfsprogs \
	age bindfs borgbackup restic
# besides, for `make package`
PACKAGE_DEPS := build-essential debhelper dpkg-dev fakeroot lintian
# besides, for `make portable`
PORTABLE_DEPS := debian-archive-keyring patchelf
# besides, for `make fuzz` and `make check-deep`
FUZZ_DEPS  := clang libclang-rt-dev
# for `make check-hosts`, and for its part "kernel" and `make check-kernels`
HOSTS_DEPS := debootstrap dnsmasq-base systemd-container git iproute2 nftables
KERNEL_DEPS := qemu-system-x86 e2fsprogs debian-archive-keyring
# besides, for `make check-pools`
POOLS_DEPS := $(KERNEL_DEPS) build-essential fdisk file iproute2 jq kmod libelf1 libssl-dev nftables \
	python3 util-linux xz-utils
# besides, for `make check-machines`
MACHINES_DEPS := $(KERNEL_DEPS) debootstrap iproute2 python3 util-linux xz-utils
# besides, for `make check-objects`
OBJECTS_DEPS := curl e2fsprogs faketime iproute2 jq nftables openssl python3 util-linux
# besides, for `make soak`
SOAK_DEPS := e2fsprogs git iproute2 mount nftables postgresql python3 python3-lmdb \
	python3-psycopg2 util-linux
# besides, for `make image`
IMAGE_DEPS := buildah debian-archive-keyring mmdebstrap uidmap
# besides, for `make check-image`; Debian 13 has the command docker in docker-cli
DOCKER_DEPS := containerd curl docker.io iproute2 jq nftables runc util-linux \
	$(if $(shell grep -s '^12' /etc/debian_version),,docker-cli)
# besides, for `make check-containers`
CONTAINERS_DEPS := $(DOCKER_DEPS) busybox-static etcd-server openssl podman sqlite3 \
	containernetworking-plugins libcap2-bin python3-grpcio python3-protobuf
# besides, for `make check-arm64`
ARM64_DEPS := gcc-aarch64-linux-gnu qemu-user qemu-system-arm e2fsprogs xz-utils
# besides, for `make conform`; Debian's npm would replace a Node.js from elsewhere
CONFORM_DEPS := fio stress-ng git postgresql perl iproute2 nftables \
	$(if $(shell command -v npm),,npm)
# besides, for its suite xfstests
XFSTESTS_DEPS := xfsprogs acl attr bc gawk libcap2-bin procps psmisc
ALL_DEPS   := $(sort $(BUILD_DEPS) $(BPF_DEPS) $(RUN_DEPS) $(CHECK_DEPS))
