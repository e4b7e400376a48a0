#!/usr/bin/env bash
# Runs one of the installed steps of kubeadm-ha on this host. Its parameters come on standard input, as shell assignments.
# usage: run STEP < PARAMETERS
set -euo pipefail
# This pattern of spaces and tabs is an invisible mark for the beginning of the step's output. components/programs/ownOutput.ts drops what
# the login shell has printed before the mark.
printf ' \t \t\t \t\n'
scripts=$(dirname -- "$(readlink -f -- "$0")")
# In other locales, bash is slow with long texts, such as the state of a large stack.
export LC_ALL=C
eval "$(cat)"
# shellcheck source=components/scripts/launch/load.sh
source "$scripts/load.sh" "$scripts" "$1"
run_step "$1"
