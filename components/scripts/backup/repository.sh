# Sends etcd's snapshots to the backup repository, lists them, and deletes old ones. restic keeps these encrypted copies outside of the
# cluster, in one repository for all members. A copy's KIND is `etcd` for a snapshot, or `stack` for Pulumi's state and the stack file.
# The caller has exported the settings with load_backup_settings: restic's own variables, and REPOSITORY_DAYS, the days to keep copies for.
# Uses backup/copies.jq (JQ_COPIES), etcd/snapshots.sh (backup_warning), lib/commands.sh (run_or_die), lib/files.sh (write_if_changed).
# Uses lib/lib.sh (LOG, STATE, STEP, die, note, owner), lib/proxy.sh (use_proxy), lib/records.sh (pick).
# Reads the parameters REPOSITORY_DAYS, RESTIC_PASSWORD, RESTIC_REPOSITORY, RESTIC_REST_PASSWORD, RESTIC_REST_USERNAME, SFTP_PRIVATE_KEY.

REPOSITORY_HELP="check backup.repository and the secret backupCredentials in the stack file, and that this host reaches the repository"
# restic keeps its cache here, which can be deleted at any time.
export RESTIC_CACHE_DIR=$STATE/restic-cache
# The misread form of RESTIC_PASSWORD, if only that opens the repository.
FORMER_PASSWORD=''
# The repository's list, once read_copies has read it: a line `NAME BYTES RESTIC-ID OWNER` for each copy, the oldest first.
COPIES=''

# offer_alternative_to_repository ADVICE: adds this to the fix of each error about the repository.
offer_alternative_to_repository() {
  REPOSITORY_HELP+="; to do without it, $1"
}

has_repository() {
  [[ -n ${RESTIC_REPOSITORY:-} ]]
}

# open_repository [create]: ends the step if the repository cannot be used. With `create`, a missing repository is created.
open_repository() {
  local may_create=${1:-} said code=0
  install -d -m 0700 /run/kubeadm-ha
  if [[ $may_create == create ]] && lacks_repository_mount; then
    die "the backup repository $RESTIC_REPOSITORY is not on a mounted file system" \
      "mount it on all etcd members, and create the directory there"
  fi
  use_sftp_key
  # Reading the repository's config tests the access. It takes no lock, because another member may hold one while it deletes old copies.
  said=$(restic_within 60 cat config --no-lock 2>&1) || code=$?
  if ((code == 0)); then return 0; fi
  if [[ $said == *'wrong password'* ]] && use_former_password; then return 0; fi
  [[ $said != *'unsupported repository version'* ]] ||
    die "this host's restic is too old for the backup repository $RESTIC_REPOSITORY, which a newer restic has created" \
      "install a current release of restic (https://restic.net) as /usr/local/bin/restic on this host; the repository's format 2 needs 0.14 or later"
  # These codes mean a timeout: `timeout` exits with 124, on Ubuntu 26.04 with 125, and with 137 if it had to kill restic.
  # A timeout does not always mean silence, because restic also retries requests that the store has refused:
  # - If the bucket does not exist, the `elif` may create the repository.
  # - After any other retry, the last `die` reports the store's error.
  if [[ $code == @(124|125|137) && $said != *'bucket does not exist'* ]]; then
    [[ $said == *'retrying after'* ]] || die "the backup repository $RESTIC_REPOSITORY does not answer" "$REPOSITORY_HELP"
  # Any other error may mean that there is no repository yet. Trying `init` is safe, because it fails if there is one.
  elif [[ $may_create == create && $said != *'wrong password'* ]] && said+=$'\n'$(restic_within 60 init 2>&1); then
    note "created the backup repository"
    return
  fi
  die "the backup repository $RESTIC_REPOSITORY cannot be used:
$(restic_errors <<<"$said" | sed 's/^/    /')" "$REPOSITORY_HELP"
}

# lacks_repository_mount: succeeds if the repository is a local directory without a mounted file system of its own. Backups there would fill
# the system's disk, which etcd needs. The function also succeeds if that directory cannot be read.
lacks_repository_mount() {
  # stat prints the mount point, or an error.
  [[ $RESTIC_REPOSITORY == /* && $(timeout 10 stat -c %m "$RESTIC_REPOSITORY" 2>&1) == @(/|/var|/var/lib|stat:*) ]]
}

# restic_errors < OUTPUT: prints restic's last three errors, without stack traces and the lines about its termination. Each error
# is printed once, because newer versions of restic repeat a refused request, and its error, until they are stopped.
restic_errors() {
  sed -E 's/.* retrying after \S+ //; /^Is there a repository|context canceled|received, cleaning up|^\t|^\S*$/d' |
    awk '!seen[$0]++' | tail -n 3 | cut -c 1-300
}

# use_former_password: succeeds if the repository opens with a misread form of the password, which restic then gets. Earlier releases
# of kubeadm-ha cut the password at its first `#`, or took `\n` for a line break, and created their repositories with the result.
use_former_password() {
  local former
  for former in "${RESTIC_PASSWORD%%#*}" "${RESTIC_PASSWORD//\\n/$'\n'}"; do
    FORMER_PASSWORD=$former
    if [[ -n $former && $former != "$RESTIC_PASSWORD" ]] && restic_within 60 cat config --no-lock &>/dev/null; then
      backup_warning "the password that you have saved does not open the backup repository: it was created with RESTIC_PASSWORD up to its first #, or with a line break for each \\n" \
        "backups and restores still work; run \`restic key passwd\` with that password, and enter the whole one as the new password"
      return
    fi
  done
  FORMER_PASSWORD=''
  return 1
}

# use_sftp_key: makes restic log in to an SFTP store with SFTP_PRIVATE_KEY, by putting a wrapper called `ssh` first in PATH. Any host key is
# accepted at the first contact, because restic encrypts everything that it sends.
use_sftp_key() {
  [[ -n ${SFTP_PRIVATE_KEY:-} ]] || return 0
  # The directory is not in /run, from which many systems let no program start.
  local folder=$STATE/sftp
  write_if_changed "$folder/key" 0600 "$SFTP_PRIVATE_KEY"
  write_if_changed "$folder/ssh" 0700 "#!/bin/sh
exec /usr/bin/ssh -i $folder/key -o IdentitiesOnly=yes -o BatchMode=yes -o ConnectTimeout=15 -o StrictHostKeyChecking=accept-new -o UserKnownHostsFile=$STATE/sftp-known-hosts \"\$@\""
  PATH=$folder:$PATH
}

# restic_within SECONDS ARGUMENTS...: runs restic with a time limit, and with the host's HTTP proxy.
restic_within() {
  (
    use_proxy
    RESTIC_REPOSITORY=$(address_with_login) RESTIC_PASSWORD=${FORMER_PASSWORD:-${RESTIC_PASSWORD:-}} \
      timeout --kill-after=5 "$1" restic "${@:2}"
  )
}

# address_with_login: prints RESTIC_REPOSITORY with a REST server's login, the only place where restic before 0.16.1 finds it. That is safe,
# because the address is an environment variable too, and restic hides the password in its messages.
address_with_login() {
  if [[ $RESTIC_REPOSITORY =~ ^(rest:https?://)([^/@]+(/.*)?)$ && -n ${RESTIC_REST_USERNAME:-} ]]; then
    printf '%s%s:%s@%s' "${BASH_REMATCH[1]}" \
      "$(for_url "$RESTIC_REST_USERNAME")" "$(for_url "${RESTIC_REST_PASSWORD:-}")" "${BASH_REMATCH[2]}"
  else
    printf '%s' "$RESTIC_REPOSITORY"
  fi
}

# for_url TEXT: prints the text in percent-encoding. It runs no program, because everybody can see a program's arguments.
for_url() {
  local i
  for ((i = 0; i < ${#1}; i++)); do
    # For printf, an argument that begins with ' stands for the code of the next character.
    if [[ ${1:i:1} == [A-Za-z0-9] ]]; then printf %s "${1:i:1}"; else printf %%%02X "'${1:i:1}"; fi
  done
}

# run_restic ARGUMENTS...: runs restic, and retries while another member has locked the repository to delete old snapshots.
run_restic() {
  # One call may take an hour, and the retries end after five minutes.
  local begin=$SECONDS errors=/run/kubeadm-ha/restic-errors.$STEP
  until restic_within 3600 --quiet "$@" 2>"$errors"; do
    if ! grep -q 'already locked' "$errors" || ((SECONDS - begin >= 300)); then
      cat "$errors" >&2
      return 1
    fi
    # This removes only locks whose process has ended.
    restic_within 60 unlock >>"$LOG" 2>&1 || true
    sleep 5
  done
  # Some versions of restic exit with 0 although the store has deleted nothing.
  if [[ $1 == forget ]] && grep 'unable to remove' "$errors" >&2; then return 1; fi
}

# send_to_repository KIND DIRECTORY NAME...: sends these files of the directory. In the repository, each has the path /NAME.
send_to_repository() {
  local name
  for name in "${@:3}"; do
    run_or_die "$name cannot be sent to the backup repository" "$REPOSITORY_HELP" send_file "$1" "$2/$name" "$name"
  done
}

# forget_old_copies KIND [--prune]: deletes this cluster's copies that are older than days_to_keep, but never the last twenty. With
# `--prune` their space is released, which may take long. A failure is only a warning, because a store may forbid deletions on purpose.
forget_old_copies() {
  local said
  said=$({ read_copies "$1" &&
    run_restic forget --tag "$1,cluster-$(cluster_id)" --group-by '' --keep-within "$(days_to_keep)d" --keep-last 20 "${@:2}"; } 2>&1) ||
    backup_warning "old copies cannot be deleted from the backup repository: $(restic_errors <<<"$said" | tr -s '\t\n' ' ')" \
      "if the store is append-only, delete them from another machine; otherwise $REPOSITORY_HELP"
}

# days_to_keep: prints the number of days for restic's --keep-within. That period reaches back far enough to include REPOSITORY_DAYS days
# that have a copy in COPIES, so days without a backup make it longer. REPOSITORY_DAYS itself would not do, because restic counts back from
# the newest copy: one copy from a clock that has jumped ahead would make it delete all good copies.
days_to_keep() {
  local dates days=0
  # `dates` gets the days on which this cluster has copies, the newest first and without future days.
  # A name begins with YYYYMMDD.
  mapfile -t dates < <(pick_copies name owner=own | grep -oE '^[0-9]{8}' |
    awk -v today="$(date -u +%Y%m%d)" '$0 <= today' | sort -ru)
  # If there are more dates than REPOSITORY_DAYS, the period ends at the first date beyond that number. Otherwise it includes all dates.
  if ((${#dates[@]} > REPOSITORY_DAYS)); then
    days=$(days_since "${dates[REPOSITORY_DAYS]}")
  elif ((${#dates[@]} > 0)); then
    days=$(($(days_since "${dates[-1]}") + 1))
  fi
  echo $((days > REPOSITORY_DAYS ? days : REPOSITORY_DAYS))
}

# days_since YYYYMMDD: prints how many whole days have passed since that date.
days_since() {
  echo $(((EPOCHSECONDS - $(date -u -d "$1" +%s)) / 86400))
}

# cluster_id: prints this cluster's id, the first word of the host's marker. Clusters may share a repository, so each copy has it as a tag.
cluster_id() {
  owner | cut -d ' ' -f 1
}

# send_file KIND FILE NAME: stores one file, with its kind, its size and the cluster's id as tags.
send_file() {
  local size
  size=$(stat -c %s "$2")
  run_restic backup --stdin --stdin-filename "$3" --host "$HOST_NAME" --tag "$1,bytes-$size,cluster-$(cluster_id)" <"$2"
}

# read_copies KIND...: reads the list of the copies of these kinds, for pick_copies.
# No lock is taken, because locking needs write access, and a lost member may have left its lock behind.
read_copies() {
  local list=/run/kubeadm-ha/restic-list.$$
  # The last argument expands to `--tag=KIND` for each kind.
  run_or_die "the backup repository cannot be read" "$REPOSITORY_HELP" restic_to "$list" snapshots --no-lock --json "${@/#/--tag=}"
  COPIES=$(jq -r --arg own "cluster-$(cluster_id)" "$JQ_COPIES"' copy_lines($own)' "$list" | sort)
  rm -f "$list"
}

# pick_copies 'COLUMN...' [CONDITION]: prints these columns of the copies, or nothing if the repository has not been read.
pick_copies() {
  pick copy "$@" <<<"$COPIES"
}

# fetch_copy RESTIC-ID NAME FILE: downloads a copy into the file.
fetch_copy() {
  run_or_die "$2 cannot be fetched from the backup repository; nothing was changed" "$REPOSITORY_HELP" \
    restic_to "$3" dump --no-lock "$1" "/$2"
}

# restic_to FILE ARGUMENTS...: runs restic, and writes its output to the file.
restic_to() {
  run_restic "${@:2}" >"$1"
}
