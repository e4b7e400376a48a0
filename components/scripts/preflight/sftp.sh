# The part of the preflight that finds out whether the scripts can be uploaded to this host by SFTP. Otherwise they go on standard input.
# A wrong "no" only makes Pulumi's state larger, and a wrong "yes" would fail the run, so whatever is unusual counts as "no".
# Uses lib/lib.sh (as_number).

# announce_sftp: prints `sftp yes` if an upload will work. That must be the first line of the output, because text that the login shell
# prints before it breaks SFTP.
announce_sftp() {
  local user=${SUDO_USER:-root}
  if is_plain_session && serves_sftp "$user" && has_usable_home "$user"; then echo sftp yes; fi 2>/dev/null
}

# is_plain_session: succeeds if the parent processes show a session of OpenSSH with its usual configuration file, and no forced command.
is_plain_session() {
  local pid=$PPID found=no
  # The loop walks up the parents, until it has passed the processes of sshd. sshd sets SSH_ORIGINAL_COMMAND for a forced command, and its
  # option -f names another configuration file.
  while ((pid > 1)); do
    ! grep -qz ^SSH_ORIGINAL_COMMAND= "/proc/$pid/environ" || return 1
    case $(tr '\0' ' ' <"/proc/$pid/cmdline") in
      sshd*" -f"*) return 1 ;;
      sshd*) found=yes ;;
      *) [[ $found == no ]] || break ;;
    esac
    pid=$(sed -n 's/^PPid:\s*//p' "/proc/$pid/status" | as_number)
  done
  [[ $found == yes ]]
}

# serves_sftp USER: succeeds if sshd has a plain SFTP server. Options other than for logging may restrict it, or change its directory.
serves_sftp() {
  local server
  server=$(sshd -T -C "user=$1" | sed -nE 's/^subsystem sftp (\S+)( -[fl] \S+)* *$/\1/p')
  [[ $server == internal-sftp || -x $server ]]
}

# has_usable_home USER: succeeds if commands start in the user's home, and the home is writable, has 4 MiB free, and is on a local disk.
# Other hosts might share a home on a network file system.
has_usable_home() {
  [[ . -ef $(getent passwd "$1" | cut -d: -f6) && -w . && -n $(find . -maxdepth 0 -user "$1" -perm -u+w) ]] &&
    df -lk --output=avail . | awk '$1 + 0 > 4096 { room = 1 } END { exit !room }'
}
