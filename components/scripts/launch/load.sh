# usage: source load.sh FOLDER [STEP]
# Loads the files that the steps of this host share, in the order of components/programs/sharedScripts.ts, and then the step.
for file in $(<"$1/load-order") ${2:+"steps/$2.sh"}; do
  # shellcheck source=/dev/null
  source "$1/$file"
done
