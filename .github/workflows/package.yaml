# Builds the package for a tag such as v1.2.0, and attaches the tarball to a draft release, which a maintainer then publishes.
name: package

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

jobs:
  checks:
    uses: ./.github/workflows/checks.yaml

  pack:
    needs: checks
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: actions/setup-node@v7
        with: { node-version: 26, package-manager-cache: false }
      - run: npm ci
      - run: npm pack
      - name: Check that the package has the tag's version
        run: ls "kubeadm-ha-${GITHUB_REF_NAME#v}.tgz"
      - uses: actions/upload-artifact@v7
        with: { name: package, path: kubeadm-ha-*.tgz, if-no-files-found: error }

  # Only this job may write to the repository, and it runs no code of the project or of its dependencies.
  release:
    needs: pack
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with: { name: package }
      - run: gh release create "$GITHUB_REF_NAME" kubeadm-ha-*.tgz --draft --verify-tag --notes "See CHANGELOG.md."
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
