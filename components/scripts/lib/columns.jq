# A kubelet can store any text in the status of its Node and of its pods, and in its Node's annotations. Such a text must pass as_word or
# as_line before it enters a list (records.sh), so that it cannot begin another column or another line. kubectl's jsonpath has no such
# filter.

def without_codes_below($lowest; $replacement): tostring | explode | map(if . < $lowest then $replacement else . end) | implode;
# Turns control characters (codes below 32) and spaces into question marks.
def as_word: without_codes_below(33; "?" | explode[0]);
# Turns control characters into spaces.
def as_line: without_codes_below(32; " " | explode[0]);
