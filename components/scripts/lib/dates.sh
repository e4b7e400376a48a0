# Reads the dates that other programs print.

# epoch_seconds < DATES: prints each line's date in seconds since 1970. The `date` of older uutils only reads ISO 8601, so this first
# rewrites the dates of openssl (Jan  4 03:00:00 2027 GMT), HTTP (Mon, 04 Jan 2027 03:00:00 GMT) and systemd (Mon 2027-01-04 03:00:00 UTC).
epoch_seconds() {
  awk 'function month(name) { return (index("JanFebMarAprMayJunJulAugSepOctNovDec", name) + 2) / 3 }
    $5 == "GMT" { $0 = sprintf("%s-%02d-%02dT%sZ", $4, month($1), $2, $3) }
    $6 == "GMT" { $0 = sprintf("%s-%02d-%02dT%sZ", $4, month($3), $2, $5) }
    $4 == "UTC" { $0 = $2 "T" $3 "Z" }
    { print }' | date -f - +%s
}
