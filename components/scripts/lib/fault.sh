# Lets a check say why it has failed. Checks run in conditions and in wait_until, where their output goes to the step's log.

# Exception for FAULT: it is the reason of the last check that has failed, however deep the check was called. Only `fault` sets it.
FAULT=''

# fault TEXT: sets FAULT and fails, so that a check can end with `|| fault "…" || return 1`.
fault() {
  FAULT=$1
  return 1
}
