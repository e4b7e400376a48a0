#!/usr/bin/bash
# What the stubs use in place of cat, grep and mkdir. The cost of a test is the number of processes that it starts.

# show FILE [DEFAULT]: prints a file, or the default if it is missing.
show() {
  local text=${2:-}
  [[ ! -e $1 ]] || read -rN 1000000000 text <"$1" || true
  printf %s "$text"
}

# load VARIABLE FILE [DEFAULT]: without the final line break.
load() {
  if [[ -e $2 ]]; then printf -v "$1" %s "$(<"$2")"; else printf -v "$1" %s "${3:-}"; fi
}

# holds FILE TEXT: does the file exist, with this text in it?
holds() { [[ -e $1 && $(<"$1") == *"$2"* ]]; }

# field VARIABLE NAME TEXT: the value of the first line `NAME: VALUE`, or nothing.
field() {
  local pattern=$'(^|\n) *'"$2: "$'([^\n]*)'
  if [[ $3 =~ $pattern ]]; then printf -v "$1" %s "${BASH_REMATCH[2]}"; else printf -v "$1" ''; fi
}

# countdown FILE: succeeds as many times as the file says.
countdown() {
  local left
  load left "$1" 0
  ((left > 0)) || return 1
  echo $((left - 1)) >"$1"
}

# folder PATH: creates it if it is missing.
folder() { [[ -d $1 ]] || mkdir -p "$1"; }
