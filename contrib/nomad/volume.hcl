# A volume for `nomad volume create`. To grow it, raise capacity_min and repeat the command.
type         = "csi"
plugin_id    = "raftfs"
id           = "shared"
name         = "shared"
capacity_min = "1GiB"

capability {
  access_mode     = "multi-node-multi-writer"
  attachment_mode = "file-system"
}

# Without this block, Nomad refuses to grow a volume that is in use.
mount_options {
  fs_type = "raftfs"
}
