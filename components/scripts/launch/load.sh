# Loads a step's script, after the shared scripts that it uses. Without a step, it loads all shared scripts of this host. The file
# load-order has lines `STEP SCRIPT...`, also for the step `all` (components/programs/bundle.ts).
# usage: source load.sh SCRIPTS-DIRECTORY [STEP]
# shellcheck disable=SC1090,SC2013 # The names are words.
for script in $(sed -n "s/^${2:-all} //p" "$1/load-order"); do source "$1/shared/$script.sh"; done
[[ -z ${2:-} ]] || source "$1/steps/$2.sh"
