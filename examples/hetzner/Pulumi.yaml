name: hetzner
description: A cluster on servers of Hetzner Cloud, behind its load balancer.
runtime: nodejs
requiredPulumiVersion: ">=3.259.0"
