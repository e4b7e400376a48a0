name: production
description: A cluster for production on three existing machines.
runtime: nodejs
requiredPulumiVersion: ">=3.259.0"
