# Says what the user allows a turn to do to the applications: `kubernetes.rollout`, or the options of a command.
# Uses lib/lib.sh (as_number).
# Reads the parameters RULES.

# The rules in JSON (`TurnRules` of components/render/turns/rules.ts), or `null` if all have their defaults.
TURN_RULES=${RULES:-null}

# with_emergency COMMAND...: runs the command under the rules of an emergency, whatever the user's rules are.
with_emergency() {
  local TURN_RULES='{"emergency":true}'
  "$@"
}

# is_emergency: succeeds if the rules put speed before the applications, as for a forced removal.
is_emergency() {
  [[ $(rule emergency false) == true ]]
}

# ready_seconds: prints how long an application may take to become Ready.
ready_seconds() {
  rule readySeconds 600 | as_number
}

# rule NAME DEFAULT: prints a field of the rules, or the default. jq is slow to start, so it only runs if the rules mention the name.
rule() {
  if [[ $TURN_RULES != *"$1"* ]]; then printf '%s' "$2" && return; fi
  jq -r --arg name "$1" --arg default "$2" '.[$name] // $default' <<<"$TURN_RULES"
}

# may_interrupt_advice CALLER APPLICATIONS: prints how to allow an interruption of these applications, which are separated by spaces.
may_interrupt_advice() {
  if [[ $1 == 'pulumi up' ]]; then
    printf 'set kubernetes.rollout.mayInterrupt: [%s]' "${2// /, }"
  else
    local names=${2// /,}
    # The names are quoted if they have a character that a shell acts on. jq 1.6 leaves these characters unencoded in an owner's name.
    [[ $names != *[\!\*\'\(\)]* ]] || names=${names@Q}
    printf 'add --may-interrupt %s' "$names"
  fi
}
