# Three nodes on one host, to try raftfs; see docs/CONTAINERS.md.
#
#   status page   http://localhost:7113/ (n1), 7123 (n2), 7133 (n3)
#   files         docker compose exec n1 raftfs ls -lh /
#   a mount       docker compose up -d mount; ls /mnt/raftfs
name: raftfs

x-node: &node
  build: &build
    context: ../..
    dockerfile: contrib/docker/Dockerfile
  read_only: true
  tmpfs: [/run]
  restart: unless-stopped
  stop_grace_period: 1m
  healthcheck: {interval: 5s, start_period: 1m} # the mount waits for the first success
  depends_on:
    configure: {condition: service_completed_successfully}

services:
  configure:
    build: *build
    network_mode: none
    command: raftfs-configure /nodes raftfs 10.77.7.1 10.77.7.2 10.77.7.3
    environment: {METRICS_ADDRESS: 0.0.0.0}
    volumes: ["etc1:/nodes/n1", "etc2:/nodes/n2", "etc3:/nodes/n3"]
  n1:
    <<: *node
    volumes: ["etc1:/etc/raftfs:ro", "data1:/var/lib/raftfs", "run1:/run/raftfs"]
    networks: {cluster: {ipv4_address: 10.77.7.1}, page: {}}
    ports: ["127.0.0.1:7113:7103"]
  n2:
    <<: *node
    volumes: ["etc2:/etc/raftfs:ro", "data2:/var/lib/raftfs"]
    networks: {cluster: {ipv4_address: 10.77.7.2}, page: {}}
    ports: ["127.0.0.1:7123:7103"]
  n3:
    <<: *node
    volumes: ["etc3:/etc/raftfs:ro", "data3:/var/lib/raftfs"]
    networks: {cluster: {ipv4_address: 10.77.7.3}, page: {}}
    ports: ["127.0.0.1:7133:7103"]
  mount:
    profiles: [mount]
    build: *build
    command: raftfs-mount -f /run/raftfs/files.sock /mnt
    environment: {RAFTFS_SOCKET: /run/raftfs/files.sock}
    depends_on:
      n1: {condition: service_healthy}
      n2: {condition: service_started} # n1 alone has no majority
      n3: {condition: service_started}
    read_only: true
    network_mode: none
    pid: host # to learn the groups of the host's processes
    devices: [/dev/fuse]
    cap_add: [SYS_ADMIN]
    security_opt: ["apparmor:unconfined"]
    volumes: ["run1:/run/raftfs", "${RAFTFS_MOUNT:-/mnt/raftfs}:/mnt:rshared"]

networks:
  page: {} # Docker publishes no port of an internal network
  cluster:
    internal: true
    ipam:
      config: [{subnet: 10.77.7.0/24, gateway: 10.77.7.254}]

volumes:
  etc1: {}
  etc2: {}
  etc3: {}
  data1: {}
  data2: {}
  data3: {}
  run1: {driver_opts: {type: tmpfs, device: tmpfs, o: mode=755}}
