# Writes JSON without jq, which load balancers lack. Each function prints one line.

# json_object KEY=TEXT | KEY:=JSON...: prints an object. For example, `json_object name=cp1 up:=true` prints {"name":"cp1","up":true}.
# In a text, `?` replaces each byte that is not printable ASCII. The keys must be our own words.
json_object() {
  local field key value fields=() IFS=,
  for field; do
    key=${field%%=*} value=${field#*=}
    if [[ $key != *: ]]; then
      value=${value//[^ -~]/?}
      value=${value//\\/\\\\}
      value=\"${value//\"/\\\"}\"
    fi
    fields+=("\"${key%:}\":$value")
  done
  printf '{%s}\n' "${fields[*]}"
}

# json_list_under KEY < VALUES: prints {"KEY":[…]} with a value of JSON from each line, or nothing if there is no line.
json_list_under() {
  local values IFS=,
  mapfile -t values
  ((${#values[@]} == 0)) || json_object "$1:=[${values[*]}]"
}

# json_list LINES: prints a list with each line that is not empty as a text.
json_list() {
  printf '[%s]' "$(sed '/^$/d; s/[^ -~]/?/g; s/["\\]/\\&/g; s/.*/"&"/' <<<"$1" | paste -sd,)"
}
