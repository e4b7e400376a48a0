# Functions for the programs that evaluate_lists (read-lists.sh) runs.

# Takes a time or null, and gives the seconds since then, by this host's clock.
def seconds_ago: if . then now - (.[:19] + "Z" | fromdate) | floor else null end;

# Takes what fetch_lists has printed, as an array, and gives what the filter makes of one list of all items. It gives {"slow": [NAME]} if
# the answer has not come in time, and nothing without an answer, or if the filter fails.
def reading($name; filter):
  if . == ["slow"] then {slow: [$name]} else select(. != []) | (try [[.[].items[]] | filter] catch [])[] end;
