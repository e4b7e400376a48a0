#!/usr/bin/bash
# The machine's real jq, whose answers are remembered in /.jq: version 1.6 needs thirty times as long to start as other programs, and
# the tests of a file ask it the same again and again. A call whose answer depends on more than its arguments and its input, such as a
# file or the time, is never remembered, and neither is a failure.

reads=yes input=''
for argument; do
  # A pattern with alternatives would take seconds for a long filter.
  if [[ -f $argument || -p $argument || $argument =~ now|env|ENV|local|stderr|debug ]]; then exec /usr/bin/jq "$@"; fi
  if [[ $argument == @(--null-input|-*([a-zA-Z])n*([a-zA-Z])) && $* != *input* ]]; then reads=no; fi
done
[[ $reads == no ]] || read -rN 1000000000 input
question="${*@Q} <$input>"

for file in "/.jq/${#question}".*.question; do
  if [[ -e $file && $(<"$file") == "$question" ]]; then
    read -rN 1000000000 answer <"${file%.*}.answer"
    printf %s "$answer"
    exit
  fi
done

file=/.jq/${#question}.$$-$SRANDOM
printf %s "$input" | /usr/bin/jq "$@" >"$file.answer"
code=$?
((code != 0)) || printf %s "$question" >"$file.question"
read -rN 1000000000 answer <"$file.answer"
printf %s "$answer"
exit "$code"
