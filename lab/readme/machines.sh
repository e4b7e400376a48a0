#!/usr/bin/env bash
# Creates or deletes three virtual machines with Ubuntu's cloud image, for `npm run test:readme`. Run it as root:
#
#   lab/readme/machines.sh create PRIVATE_KEY_FILE
#   lab/readme/machines.sh delete
#
# The machines are ubuntu@192.168.123.{11,12,13}, and 192.168.123.9 stays free for the virtual IP. The script needs KVM, 9 GiB of
# memory, internet access, and the packages that .github/workflows/readme.yaml installs.
set -euo pipefail

# The name of libvirt's network, and the beginning of the machines' names.
readonly name=kubeadm-ha-readme
readonly subnet=192.168.123
readonly numbers=(11 12 13)
readonly directory=/var/lib/libvirt/images/$name
readonly image=https://cloud-images.ubuntu.com/releases/noble/release/ubuntu-24.04-server-cloudimg-amd64.img

# network_xml: prints a network with NAT, whose DHCP server gives each machine a fixed address.
network_xml() {
  local number
  echo "<network><name>$name</name><forward mode='nat'/><ip address='$subnet.1' prefix='24'><dhcp>"
  echo "<range start='$subnet.100' end='$subnet.199'/>"
  for number in "${numbers[@]}"; do echo "<host mac='52:54:00:00:7b:$number' ip='$subnet.$number'/>"; done
  echo "</dhcp></ip></network>"
}

# create_machine NUMBER PUBLIC_KEY
create_machine() {
  local files=$directory/$1
  printf '#cloud-config\nhostname: node%s\nssh_authorized_keys:\n  - |-\n    %s\n' "$1" "$2" >"$files.yaml"
  cloud-localds "$files-seed.img" "$files.yaml"
  qemu-img create -q -f qcow2 -F qcow2 -b "$directory/ubuntu.img" "$files.qcow2" 20G
  virt-install --name "$name-$1" --osinfo ubuntu22.04 --vcpus 2 --memory 3072 --import --graphics none --noautoconsole \
    --disk "$files.qcow2,format=qcow2,bus=virtio" --disk "$files-seed.img,format=raw,bus=virtio" \
    --network "network=$name,model=virtio,mac=52:54:00:00:7b:$1"
}

# wait_for_login ADDRESS PRIVATE_KEY_FILE: kubeadm-ha itself waits for the rest of the first boot.
wait_for_login() {
  local deadline=$((SECONDS + 300))
  until ssh -q -i "$2" -o BatchMode=yes -o ConnectTimeout=5 -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null "ubuntu@$1" true; do
    if ((SECONDS > deadline)); then
      echo "error: $1 has not accepted the SSH login within five minutes" >&2
      exit 1
    fi
    sleep 2
  done
}

# create PRIVATE_KEY_FILE
create() {
  local public_key number
  public_key=$(ssh-keygen -y -P "" -f "$1")
  # This fails if the machines exist already.
  mkdir "$directory"
  curl --fail --silent --show-error --location --retry 3 --output "$directory/ubuntu.img" "$image"
  network_xml >"$directory/network.xml"
  virsh net-create "$directory/network.xml"
  for number in "${numbers[@]}"; do create_machine "$number" "$public_key"; done
  for number in "${numbers[@]}"; do wait_for_login "$subnet.$number" "$1"; done
}

# delete: also cleans up after a creation that has failed halfway.
delete() {
  local number
  for number in "${numbers[@]}"; do
    virsh destroy "$name-$number" || true
    virsh undefine "$name-$number" || true
  done
  virsh net-destroy "$name" || true
  rm -rf "$directory"
}

case "${1:-} $#" in
  "create 2") create "$2" ;;
  "delete 1") delete ;;
  *)
    echo "usage: $0 create PRIVATE_KEY_FILE | delete" >&2
    exit 2
    ;;
esac
