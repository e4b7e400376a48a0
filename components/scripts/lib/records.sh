# Reads the lists that steps pass around: a line for each host, member or pod, with columns separated by spaces. A layout names the columns
# of a list, so that scripts select them by name. For example, `pick host address name=cp1 <<<"cp1 10.0.0.1"` prints 10.0.0.1.
# Each function reads its list once, and never passes the list as an argument of a program, for which it may be too long.

# LAYOUTS has the column names of each kind of list. A last column whose name ends in three dots takes the rest of its line.
declare -gA LAYOUTS=(
  # components/text/records.ts writes these lists and explains their columns. The layout `host` also fits a list of `member` lines.
  ['host']='name address'
  ['member']='name address identity role ipv6'
  ['joined-etcd']='name address id mode'
  ['joined-node']='name address role uid mode'
  ['node-metadata']='name uid labels taints'
  ['scheduling']='name scheduling'
  ['pool']='name limit workers...'
  ['pod-network']='name namespace daemon removal...'
  # Scripts write these lists. Each comment names the shell function that prints the lines.
  ['etcd']='id status name peer client learner'     # etcd_members
  ['etcd-data']='name from state revision'          # inspect_etcd_data
  ['etcd-report']='id name mode'                    # report_etcd_members
  ['node-state']='name ready'                       # node_states
  ['node-version']='name version'                   # node_versions
  ['own-pod']='phase name uid reason'               # pods_on_this_node
  ['test-pod']='node state address pod obstacle...' # test_pod_line
  ['daemon-pod']='namespace pod state why...'       # daemon_pods_on_this_node
  ['object']='kind group namespace name...'         # object_lines
  ['copy']='name bytes id owner'                    # read_copies
)

# The awk programs below begin with this text, and pass the column names in the variable `layout`.
#   BEGIN         numbers the columns, and sets has_rest if the last column takes the rest of the line
#   column(name)  returns a column's number; the name `line` gives 0, which is awk's number for the whole line
#   value(at)     returns the column with that number as a string (`$at ""`), so that an id such as 1e5 is not compared as a number
# shellcheck disable=SC2016 # These variables are awk's.
COLUMN_FUNCTIONS='
  BEGIN { has_rest = sub(/\.\.\.$/, "", layout); count = split(layout, names); for (i = 1; i <= count; i++) number[names[i]] = i }
  function column(name) {
    if (name in number || name == "line") return number[name] + 0
    print "the layout `" layout "` has no column " name >"/dev/stderr"
    exit 2
  }
  function value(at,   text) {
    text = $at ""
    if (has_rest && at == count) while (++at <= NF) text = text " " $at
    return text
  }'

# pick LAYOUT 'COLUMN...' [COLUMN=VALUE | COLUMN!=VALUE]... < LINES: prints these columns of the lines that meet all conditions. The
# column `line` is the whole line. Empty lines are left out.
pick() {
  # BEGIN fills `at` with the numbers of the columns to print. It splits each condition into a column (`tested`), an operator (`equal` is 1
  # for `=` and 0 for `!=`) and a value (`wanted`). `ARGC = 1` keeps awk from taking the conditions for file names.
  # The second block skips a line that fails a condition, and prints the columns of any other line.
  awk -v layout="${LAYOUTS[$1]}" -v columns="$2" "$COLUMN_FUNCTIONS"'
    BEGIN {
      shown = split(columns, at)
      for (i = 1; i <= shown; i++) at[i] = column(at[i])
      for (i = 1; i < ARGC; i++) {
        match(ARGV[i], /!?=/)
        tested[i] = column(substr(ARGV[i], 1, RSTART - 1)); equal[i] = RLENGTH == 1; wanted[i] = substr(ARGV[i], RSTART + RLENGTH)
      }
      conditions = ARGC - 1; ARGC = 1
    }
    NF {
      for (i = 1; i <= conditions; i++) if ((value(tested[i]) == wanted[i]) != equal[i]) next
      for (i = 1; i <= shown; i++) printf "%s%s", value(at[i]), (i < shown ? " " : "\n")
    }' "${@:3}"
}

# among LAYOUT COLUMN WORDS < LINES: prints the lines that have one of the words in this column.
among() {
  filter_by_words 1 "$@"
}

# except LAYOUT COLUMN WORDS < LINES: prints the lines that have none of the words in this column.
except() {
  filter_by_words 0 "$@"
}

# filter_by_words 1|0 LAYOUT COLUMN WORDS < LINES: keeps (1) or drops (0) the lines that have one of the words in this column.
filter_by_words() {
  # awk first reads the words as a file of their own (NR == FNR), and then the lines from standard input.
  awk -v keep="$1" -v layout="${LAYOUTS[$2]}" -v tested="$3" "$COLUMN_FUNCTIONS"'
    BEGIN { tested = column(tested) }
    NR == FNR { for (i = 1; i <= NF; i++) words[$i]; next }
    NF && (value(tested) in words) == keep' <(printf '%s\n' "$4") -
}

# index_by_name ARRAY LAYOUT COLUMN LINES: fills the caller's associative array with this column of each line, under the line's `name`.
# For example, `index_by_name address_of host address "cp1 10.0.0.1"` sets address_of[cp1] to 10.0.0.1.
index_by_name() {
  local -n indexed=$1
  local key entry
  while read -r key entry; do
    indexed["$key"]=$entry
  done < <(pick "$2" "name $3" <<<"$4")
}
