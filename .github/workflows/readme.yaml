# Follows the README's "Create a cluster" each week with what users get and the lab does not have: the newest official Pulumi and its
# plugins, Ubuntu's cloud image, and the packages and images of upstream. So this workflow can fail although nothing has changed here.
name: readme

on:
  schedule:
    - cron: "23 4 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  journey:
    # The three virtual machines need KVM and 9 GiB of memory. The standard runner of a private repository is too small.
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: actions/setup-node@v7
        with: { node-version: 26 }
      # Without a command, this action only installs Pulumi.
      - uses: pulumi/actions@v7
        with: { pulumi-version: latest }
      - run: npm ci
      - name: Install libvirt
        run: |
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends \
            cloud-image-utils dnsmasq-base libvirt-clients libvirt-daemon-system qemu-system-x86 qemu-utils virtinst
      - name: Create three virtual machines
        run: |
          mkdir -p ~/.ssh
          ssh-keygen -q -t ed25519 -N "" -f ~/.ssh/id_ed25519
          sudo lab/readme/machines.sh create ~/.ssh/id_ed25519
      - run: npm run test:readme -- ubuntu@192.168.123.{11,12,13} --virtual-ip 192.168.123.9
        env:
          TMPDIR: ${{ runner.temp }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: support
          path: ${{ runner.temp }}/kubeadm-ha-readme-*/support.tar.gz
          if-no-files-found: ignore
