# Loads the shared scripts of this host in the order of components/programs/sharedScripts.ts, and then the step's own script.
# usage: source load.sh SCRIPTS-DIRECTORY [STEP]
for file in $(<"$1/load-order") ${2:+"steps/$2.sh"}; do
  # shellcheck source=/dev/null
  source "$1/$file"
done
