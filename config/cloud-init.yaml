#cloud-config
# Provisions one node on a Debian 12 cloud instance: installs the package, writes the configuration
# and starts the service. Pass this file as user data. See docs/cloud.md for prerequisites.
#
# Before use, set `id`, the peer host names, the package URL and the data disk.

package_update: true
packages: [ca-certificates, curl]

write_files:
  - path: /etc/grey/grey.yaml
    content: |
      node:
        id: node-1  # unique per node; all other settings are identical
        data_dir: /var/lib/grey

      network:
        api_addr: 0.0.0.0:8080
        raft_addr: 0.0.0.0:9080
        gossip_addr: 0.0.0.0:7946

      cluster:
        bootstrap_peers:
          - node-1.grey.internal:9080
          - node-2.grey.internal:9080
          - node-3.grey.internal:9080
        bootstrap_expect: 3

runcmd:
  # `cloud-init status --long` reports failures; details are in /var/log/cloud-init-output.log.
  - |
    set -eu
    package=https://packages.example.com/grey-distributed.deb
    disk=  # dedicated data disk, such as /dev/disk/by-id/google-grey; empty: use the boot disk

    if [ -n "$disk" ]; then
      # Format only an empty disk. Existing data may be from a previous instance of this node.
      if cmp -s -n 1048576 "$disk" /dev/zero; then
        mkfs.ext4 -L grey "$disk"
      elif [ "$(blkid -p -s LABEL -o value "$disk")" != grey ]; then
        echo "$disk: missing, or neither empty nor a valid file system labeled 'grey'; left unchanged." >&2
        echo "To erase all data on it: mkfs.ext4 -L grey $disk" >&2
        exit 1
      fi
      echo 'LABEL=grey /var/lib/grey ext4 defaults,noatime,nofail 0 2' >> /etc/fstab
      systemctl daemon-reload
      mkdir -p /var/lib/grey
      mount /var/lib/grey
    fi

    curl -fsS --retry 5 -o /var/tmp/grey-distributed.deb "$package"
    # force-confold keeps the configuration written above.
    DEBIAN_FRONTEND=noninteractive apt-get install -y -o Dpkg::Options::=--force-confold \
      /var/tmp/grey-distributed.deb
    # The user may have had a different UID on a previous instance.
    chown -R grey:grey /var/lib/grey
    greyd --config /etc/grey/grey.yaml --check
    systemctl start greyd
