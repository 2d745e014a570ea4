# Three nodes on one host, to try raftfs; see docs/CONTAINERS.md.
name: raftfs

x-node: &node
  build: &build
    context: ../..
    dockerfile: contrib/docker/Dockerfile
  read_only: true
  tmpfs: [/run]
  restart: unless-stopped
  stop_grace_period: 1m
  depends_on:
    configure: {condition: service_completed_successfully}

services:
  configure:
    build: *build
    network_mode: none
    command: raftfs-configure /nodes raftfs 10.77.7.1 10.77.7.2 10.77.7.3
    volumes: ["etc1:/nodes/n1", "etc2:/nodes/n2", "etc3:/nodes/n3"]
  n1:
    <<: *node
    volumes: ["etc1:/etc/raftfs:ro", "data1:/var/lib/raftfs"]
    networks: {cluster: {ipv4_address: 10.77.7.1}}
  n2:
    <<: *node
    volumes: ["etc2:/etc/raftfs:ro", "data2:/var/lib/raftfs"]
    networks: {cluster: {ipv4_address: 10.77.7.2}}
  n3:
    <<: *node
    volumes: ["etc3:/etc/raftfs:ro", "data3:/var/lib/raftfs"]
    networks: {cluster: {ipv4_address: 10.77.7.3}}

networks:
  cluster:
    internal: true
    ipam:
      config: [{subnet: 10.77.7.0/24, gateway: 10.77.7.254}]

volumes: {etc1: {}, etc2: {}, etc3: {}, data1: {}, data2: {}, data3: {}}
