# Records a baseline: the files, services and other things that a step has put on this host. `kubeadm-ha drift` compares the host with it.
# A step with `hasBaseline` in its definition gets the baseline's name as the parameter BASELINE, and collects a draft while it works. When
# the step succeeds, the draft replaces the whole baseline of that name. So drift no longer expects a file that the step no longer writes.
# Uses lib/lib.sh (PKI, STATE).

# Each baseline is a directory. Its file `list` has the columns kind, name and value, separated by tabs, and `texts/` has copies of files.
BASELINES=$STATE/baselines
# The directory of the draft, or empty while there is no draft.
DRAFT=''

begin_baseline() {
  DRAFT=/run/kubeadm-ha/baseline
  rm -rf "$DRAFT"
  mkdir -p "$DRAFT/texts"
  : >"$DRAFT/list"
}

# without_baseline COMMAND...: runs the command, and keeps what it writes out of the draft, so that `kubeadm-ha drift` ignores it.
without_baseline() {
  local DRAFT=''
  "$@"
}

# add_to_baseline KIND NAME [VALUE]: adds an entry to the draft. Each kind has a function compare_KIND in steps/host/drift.sh. A `file` needs no
# VALUE: save_baseline fills it in at the end of the step.
add_to_baseline() {
  [[ -z $DRAFT ]] || printf '%s\t%s\t%s\n' "$1" "$2" "${3:-}" >>"$DRAFT/list"
}

# drop_from_baseline KIND NAME: removes an entry that was added without a value.
drop_from_baseline() {
  local rest
  [[ -n $DRAFT ]] || return 0
  rest=$(grep -vxF "$1"$'\t'"$2"$'\t' "$DRAFT/list") || true
  printf '%s\n' "$rest" >"$DRAFT/list"
}

# add_written_file_to_baseline PATH: adds a file that a step has written, unless the file only holds the steps' own bookkeeping.
add_written_file_to_baseline() {
  # Most files in STATE are bookkeeping. The first branch has the exceptions: keys, and files that come from the stack file.
  case $1 in
    "$PKI"/* | "$STATE"/files/* | "$STATE"/scheduled/* | "$STATE"/admin.conf | "$STATE"/*.env) ;;
    "$STATE"/* | /run/*) return 0 ;;
  esac
  add_to_baseline file "$1"
}

# add_text_to_baseline PATH < TEXT: stores the text that the file must have, so that drift can show a diff. The text must not be secret.
add_text_to_baseline() {
  [[ -n $DRAFT ]] || return 0
  mkdir -p "$DRAFT/texts${1%/*}"
  cat >"$DRAFT/texts$1"
}

# add_service_to_baseline UNIT: records that a service or a timer must be enabled and running.
add_service_to_baseline() {
  add_to_baseline enabled "$1"
  add_to_baseline active "$1"
}

# save_baseline NAME: makes the draft the baseline of this name. The stored directory is left alone if nothing has changed.
save_baseline() {
  local kind name value list new=$BASELINES/.new
  list=$(sort -u "$DRAFT/list")
  # This loop writes the sorted list again, and adds the present mode, owner and digest of each file.
  while IFS=$'\t' read -r kind name value; do
    if [[ $kind == file ]]; then
      # The step may have removed the file again.
      [[ -f $name ]] || continue
      value=$(describe_file "$name")
    fi
    [[ -z $kind ]] || printf '%s\t%s\t%s\n' "$kind" "$name" "$value"
  done <<<"$list" >"$DRAFT/list"
  # The draft is copied beside the old baseline, flushed to disk, and then renamed, so that a crash leaves no half-written baseline.
  if ! diff -rq "$DRAFT" "$BASELINES/$1" &>/dev/null; then
    rm -rf "$new" "$BASELINES/.old"
    install -d -m 0700 "$BASELINES"
    cp -r "$DRAFT" "$new"
    find "$new" -type f -exec sync -d {} +
    [[ ! -e $BASELINES/$1 ]] || mv -T "$BASELINES/$1" "$BASELINES/.old"
    mv -T "$new" "$BASELINES/$1"
  fi
  rm -rf "$DRAFT" "$BASELINES/.old"
  DRAFT=''
}

# describe_file PATH: prints the file's mode, owner and digest. As a side effect, it copies a world-readable file, which is no secret, into
# the draft's `texts/`. Certificates and public keys are not copied, because a diff of their lines tells nothing.
describe_file() {
  local access
  access=$(access_of "$1")
  if is_public "$access" && [[ $1 != *.@(crt|asc) && ! -e $DRAFT/texts$1 ]]; then cp --parents --no-preserve=mode "$1" "$DRAFT/texts"; fi
  printf '%s %s' "$access" "$(digest_of "$1")"
}

# access_of PATH: prints the file's mode and owner, such as `644 root:root`.
access_of() {
  stat -Lc '%a %U:%G' "$1"
}

# is_public ACCESS: succeeds if everybody may read a file with this mode.
is_public() {
  # The mode's last digit is for all users, and 4 is the right to read.
  [[ ${1%% *} == *[4-7] ]]
}

# digest_of PATH: prints the SHA-256 of a file, or of the names and texts of all files in a directory.
digest_of() {
  local sum
  if [[ -d $1 ]]; then
    sum=$(find "$1" -type f -exec sha256sum {} + | sort | sha256sum)
  else
    sum=$(sha256sum <"$1")
  fi
  printf '%s' "${sum%% *}"
}

# diff_from TEXT-FILE PATH: prints a diff from a stored text to the host's file, and fails if they differ. The flag --initial-cluster in
# etcd's manifest is ignored: it only matters at a member's first start, and changes whenever the member joins again.
diff_from() {
  diff --unified --ignore-matching-lines='^ *- --initial-cluster=' --label stack --label host "$1" "$2"
}
