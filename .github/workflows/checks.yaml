# Checks each change with the layers of tests that need no lab. CONTRIBUTING.md describes the layers.
name: checks

on:
  pull_request:
  push:
    branches: [main]
  # package.yaml runs these checks for a tag.
  workflow_call:

permissions:
  contents: read

jobs:
  node:
    name: Formatting, ESLint, types and unit tests
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: actions/setup-node@v7
        with: { node-version: 26 }
      - run: npm ci
      - run: npm run format:check
      - run: npm run lint
      - run: npm run typecheck
      - run: npm run test:coverage

  debian:
    name: Shell scripts and Go programs
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # These layers install Debian 12's packages as root. The tests of the scripts create namespaces and mounts, which takes privileges.
    container:
      image: golang:1.27-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: actions/setup-node@v7
        with: { node-version: 26 }
      # The layer `tools` downloads Helm and actionlint from conda-forge.
      - uses: mamba-org/setup-micromamba@v3
        with: { init-shell: none }
      # The checkout belongs to the runner's user, so Git would refuse to read it as root.
      - run: git config --global --add safe.directory "$PWD"
      - run: npm ci
      - run: npm test -- --layers shellcheck shfmt gofmt govet tools scripts go
