# Copy it to .github/workflows/cluster.yaml. docs/operate/teams.md#pipelines lists the secrets that it needs.
name: cluster

on:
  # Never use pull_request_target here: it would give the secrets to the code of forks.
  pull_request:
    branches: [main]
  push:
    branches: [main]
  workflow_dispatch:
    inputs:
      approve:
        description: The id of the plan that you approve. Leave it empty to see the plan.
        type: string
  schedule:
    # The jobs `check` and `patch` name these two lines. The times are in UTC: patch at a time when somebody is there.
    - cron: "17 3 * * *"
    - cron: "17 9 15 * *"

permissions:
  contents: read

# A run waits for the one before it, and never cancels one that has begun.
concurrency:
  group: ${{ github.workflow }}-${{ github.event.schedule || github.ref }}
  cancel-in-progress: false

env:
  PULUMI_STACK: prod
  PULUMI_BACKEND_URL: ${{ vars.PULUMI_BACKEND_URL }}

jobs:
  plan:
    # It runs the pull request's code with the stack's secrets, so it is only for people who may push to this repository.
    if: >-
      github.event_name == 'pull_request' &&
      github.event.pull_request.head.repo.full_name == github.repository &&
      github.event.pull_request.user.type != 'Bot'
    # This runner needs no route to the hosts.
    runs-on: ubuntu-latest
    permissions:
      contents: read
      pull-requests: write
    steps:
      - uses: actions/checkout@v6
        with: { persist-credentials: false }
      - &node
        uses: actions/setup-node@v6
        with: { node-version: 26 }
      - &pulumi
        uses: pulumi/actions@v6
        with: { pulumi-version: 3.280.0 }
      - run: npm ci
      - run: bash ci/cluster.sh plan
        env: &secrets
          PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
          AWS_ACCESS_KEY_ID: ${{ secrets.AWS_ACCESS_KEY_ID }}
          AWS_SECRET_ACCESS_KEY: ${{ secrets.AWS_SECRET_ACCESS_KEY }}
      - if: ${{ !cancelled() }}
        run: gh pr comment "$NUMBER" --body-file plan.md --edit-last --create-if-none
        env:
          GH_TOKEN: ${{ github.token }}
          NUMBER: ${{ github.event.pull_request.number }}

  apply:
    if: github.event_name == 'push' || github.event_name == 'workflow_dispatch'
    # This runner must reach the hosts by SSH.
    runs-on: self-hosted
    # Its secrets have the key that may write the state.
    environment: prod
    env:
      APPROVED: ${{ inputs.approve }}
    steps:
      - uses: actions/checkout@v6
      - *node
      - *pulumi
      - run: npm ci
      - run: bash ci/cluster.sh apply "$APPROVED"
        env: *secrets

  check:
    if: github.event.schedule == '17 3 * * *'
    runs-on: self-hosted
    steps:
      - uses: actions/checkout@v6
      - *node
      - *pulumi
      - run: npm ci
      - run: bash ci/cluster.sh check
        env: *secrets

  patch:
    if: github.event.schedule == '17 9 15 * *'
    runs-on: self-hosted
    steps:
      - uses: actions/checkout@v6
      - *node
      - *pulumi
      - run: npm ci
      - run: bash ci/cluster.sh patch
        env: *secrets
