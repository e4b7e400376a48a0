# Keeps the results of the smoke test's checks: the advice for the last one that has failed, and the checks that were skipped.
# A check that a policy of the user's prevents is skipped, and reported as not checked. It must not end the run, because the add-ons are
# applied afterwards, and they may be what corrects the policy.
# Uses api/test-objects.sh (PROBE), lib/fault.sh (FAULT, fault), lib/lib.sh (die, not_checked, note).

# What the user should do about FAULT.
FIX=''
# The same, if admission has caused FAULT and the check may be skipped for that. Otherwise it is empty.
FIX_IF_SKIPPED=''
# The warning and the fix for each skipped check, by the check's name in the stack's output `health`, such as `dns`.
declare -gA SKIPPED_CHECKS=() SKIPPED_CHECK_FIXES=()

# fail_check FAULT FIX: fails, and keeps the texts for the report.
fail_check() {
  FIX=$2 FIX_IF_SKIPPED=''
  fault "$1"
}

# fail_skippable_check FAULT FIX [MORE]: fails too, but lets skip_if_refused skip the check. Its warning then has MORE after the fix.
fail_skippable_check() {
  FIX=$2 FIX_IF_SKIPPED=$2${3:-}
  fault "$1"
}

# die_of_failed_check [PREFIX]: ends the step with the last failed check's fault and fix.
die_of_failed_check() {
  die "${1:-}$FAULT" "$FIX"
}

# skip_check CHECK WHAT FIX: notes that this check was left out, with the texts for its warning.
skip_check() {
  note "not checked: $2"
  SKIPPED_CHECKS[$1]=$2 SKIPPED_CHECK_FIXES[$1]=$3
}

# was_refused: succeeds if the check that has just failed may be skipped, because admission is the cause.
was_refused() {
  [[ -n $FIX_IF_SKIPPED ]]
}

# skip_if_refused CHECK WHAT: skips a check that has just failed, if admission is the cause. Otherwise it fails.
skip_if_refused() {
  was_refused && skip_check "$1" "$2, because $FAULT" "$FIX_IF_SKIPPED"
}

# skip_as_blocked CHECK WHAT POLICIES: skips a check that has just failed, because these NetworkPolicies of the user's may be the cause.
skip_as_blocked() {
  skip_check "$1" "$2, which your $3 may block: ${FAULT#not checked: }" \
    "let your policies leave out pods with the label app.kubernetes.io/name=$PROBE, and let these pods and all nodes reach CoreDNS on port 53. If they do: $FIX"
}

was_skipped() {
  [[ -n ${SKIPPED_CHECKS[$1]:-} ]]
}

# skipped_checks: prints the names of the checks that were left out, a line each.
skipped_checks() {
  ((${#SKIPPED_CHECKS[@]} == 0)) || printf '%s\n' "${!SKIPPED_CHECKS[@]}" | sort
}

# has_only_skipped CHECKS: succeeds if no other checks than these were skipped. Otherwise FAULT has the warning for another one.
has_only_skipped() {
  local check
  for check in $(skipped_checks); do
    grep -qxF "$check" <<<"$1" || fault "${SKIPPED_CHECKS[$check]}" || return 1
  done
}

forget_skipped_checks() {
  SKIPPED_CHECKS=()
}

warn_of_skipped_checks() {
  local check
  for check in $(skipped_checks); do not_checked "${SKIPPED_CHECKS[$check]}" "${SKIPPED_CHECK_FIXES[$check]}"; done
}
