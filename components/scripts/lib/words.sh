# Shortens the output of other programs, and long lists, to the size of a message.

# last_error_line TEXT: prints the text's last line, without kubectl's prefix.
last_error_line() {
  local line=${1##*$'\n'}
  line=${line#Error from server*: }
  printf '%s' "${line:0:400}"
}

# first_lines TEXT [COUNT]: prints the first COUNT lines, by default ten, and how many more there are.
first_lines() {
  awk -v most="${2:-10}" 'NF && ++count <= most; END { if (count > most) print "    and " count - most " more" }' <<<"$1"
}

# in_one_line TEXT [COUNT]: joins the first COUNT lines, by default five, with semicolons. After a line that ends in a colon, a space is
# enough.
in_one_line() {
  first_lines "$1" "${2:-5}" | awk '{ sub(/^ +/, ""); printf "%s%s", glue, $0; glue = /:$/ ? " " : "; " }'
}
