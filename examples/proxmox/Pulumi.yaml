name: proxmox
description: A cluster on virtual machines of Proxmox VE, with a virtual IP.
runtime: nodejs
requiredPulumiVersion: ">=3.259.0"
