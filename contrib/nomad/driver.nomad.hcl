# The CSI driver of raftfs; see docs/KUBERNETES.md. Each host must be a node or a remote
# client of the raftfs cluster.
variable "image" {
  default = "localhost/raftfs:0.26.0"
}

# A driver is healthy only while a majority of the nodes runs, and Nomad does not replace a
# system task that has failed. So these tasks wait and restart without a limit.
job "raftfs" {
  type = "system"

  # This task mounts volumes. The mounts outlive it, and its successor upgrades them.
  group "node" {
    restart {
      mode     = "delay"
      interval = "1m"
    }
    task "driver" {
      driver = "docker"
      config {
        image      = var.image
        command    = "raftfs-csi"
        privileged = true
        # The mounts would end with namespaces of the container.
        pid_mode     = "host"
        network_mode = "host"
        volumes = [
          "/etc/raftfs:/etc/raftfs:ro",
          "/run/raftfs:/run/raftfs",
          "/var/lib/raftfs:/var/lib/raftfs",       # a remote client's list of nodes
          "/run/systemd/journal/dev-log:/dev/log", # for the log of the mounts
        ]
        healthchecks { disable = true }
      }
      csi_plugin {
        id             = "raftfs"
        type           = "node"
        health_timeout = "87600h"
      }
    }
  }

  # This task makes, grows and deletes volumes. Only a raftfs node may set quotas.
  group "controller" {
    restart {
      mode     = "delay"
      interval = "1m"
    }
    constraint {
      attribute = "${meta.raftfs_controller}"
      value     = "true"
    }
    task "driver" {
      driver = "docker"
      config {
        image        = var.image
        command      = "raftfs-csi"
        network_mode = "host" # for the other nodes, while its own is down
        volumes      = ["/etc/raftfs:/etc/raftfs:ro", "/run/raftfs:/run/raftfs:ro"]

        readonly_rootfs = true
        cap_drop        = ["all"]
        cap_add         = ["dac_override"] # for the node's key
        healthchecks { disable = true }
      }
      csi_plugin {
        id             = "raftfs"
        type           = "controller"
        health_timeout = "87600h"
      }
    }
  }
}
