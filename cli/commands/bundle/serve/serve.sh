#!/usr/bin/env bash
# Makes this host the mirror of a site without internet access: nginx serves the packages and archives on port 80, and a read-only registry
# serves the images on port 5000. `kubeadm-ha bundle create` puts this script into each bundle, and the script fills the mirror from the
# bundle that it is in. It can run again, also from a later bundle, and removes nothing that the mirror has. Afterwards the bundle's
# directory is not needed.
# usage: sudo bash DIRECTORY/serve.sh ADDRESS
set -Eeuo pipefail
# The last command of a pipeline runs in this shell, so that `die` in `... | put FILE` ends the script.
shopt -s lastpipe
umask 022
export LC_ALL=C PATH=$PATH:/usr/sbin:/sbin

# ROOT has what the mirror serves, and ETC has its configuration and keys.
readonly ROOT=/srv/kubeadm-ha-mirror ETC=/etc/kubeadm-ha-mirror
# The work directory is on the file system of the mirror, so that a rename adds a whole file at once.
readonly WORK=$ROOT/unfinished
# This file has a line for each image that was added: its name, digest and architectures.
readonly ADDED=$ROOT/registry/added.txt
# This is the log of the temporary registry (see add_images). Only this log shows a full disk: the registry does not tell skopeo the cause.
readonly LOG=/run/kubeadm-ha-mirror.log
# These are the names of the mirror's two systemd services.
readonly WEB=kubeadm-ha-mirror-web REGISTRY=kubeadm-ha-mirror-registry
readonly FULL_DISK_FIX="free some space, or move $ROOT to a larger disk that is mounted there, and run this script again"
# The two lists get the bundle's files and images that the mirror lacks. add_images sets the process id of its temporary registry.
new_files=() new_images=() registry_pid=

die() { # CAUSE FIX
  printf 'error: %s\n  fix: %s\n' "$1" "$2" >&2
  exit 1
}

# Runs a command silently. If the command fails, the script ends with CAUSE, the end of the output, and FIX. A full disk gets its own fix.
try() { # CAUSE FIX COMMAND...
  local cause=$1 fix=$2 output
  if output=$("${@:3}" 2>&1 </dev/null); then return; fi
  output=$(tail -n 15 <<<"$output" | sed 's/^/    /')
  if [[ ${output,,} =~ "no space left"|"enough free space" ]] || grep -qsi "no space left" "$LOG"; then
    die "$cause, because a disk is full:"$'\n'"$output" "$FULL_DISK_FIX"
  fi
  die "$cause:"$'\n'"$output" "$fix"
}

# Replaces a file atomically, unless it has this text already.
put() { # FILE [MODE [GROUP]] < TEXT
  local text
  text=$(cat)
  if [[ -f $1 && $(<"$1") == "$text" ]]; then return; fi
  install -D -m "${2:-644}" -g "${3:-root}" /dev/null "$1.new"
  printf '%s\n' "$text" >"$1.new" || die "$1 cannot be written" "$FULL_DISK_FIX"
  sync -d "$1.new"
  mv "$1.new" "$1"
}

# Prints the values of a key in serve.txt, which describes the bundle in lines `KEY VALUE...`: `fact system` may print "ubuntu-24.04".
# The other keys are architectures, suite, packages (those that the mirror itself needs), and image (one line for each image).
fact() { sed -n "s/^$1 //p" serve.txt; }
cat_if_present() { [[ ! -f $1 ]] || cat "$1"; }
listeners() { ss -Hltnp "sport = :$1"; }
# Prints the free MB at a path. A path that does not exist yet counts as its nearest existing parent.
free_mb() { if [[ -e $1 ]]; then df -P -B1M "$1" | awk 'NR == 2 { print $4 }'; else free_mb "$(dirname "$1")"; fi; }

# Validates $address, and sets $subject to its form in the registry's certificate: IP:ADDRESS or DNS:NAME. A name may have 248 characters,
# because the stack file allows 253 for the name with ":5000".
check_address() {
  local byte='(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])' label='[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?'
  local fix="give the IPv4 address or the DNS name by which the nodes reach this host: sudo bash $0 192.168.1.5"
  [[ -n $address ]] || die "one argument is expected, this host's address" "$fix"
  [[ $address != *:*:*:* && $address != *::* ]] || die "$address is an IPv6 address, which a stack file cannot have for a mirror" "$fix"
  [[ ! $address =~ ^(localhost|(0|127)\.[0-9.]*)$ ]] || die "the nodes cannot reach this host at $address" "$fix"
  if [[ $address =~ ^($byte\.){3}$byte$ ]]; then
    subject=IP:$address
  elif [[ $address =~ ^($label\.)*$label$ && ! ${address##*.} =~ ^[0-9]+$ && ${#address} -le 248 ]]; then
    subject=DNS:$address
  else
    die "$address is neither an IPv4 address nor a DNS name in lowercase" "$fix"
  fi
}

# Checks that the bundle is undamaged, and made for this host's system and architecture. Sets $suite, the name of its apt repository.
check_bundle() {
  local said system architecture
  echo "Checking the bundle's files"
  # sed rewords sha256sum's line for each bad file, and drops its other messages, unless they are about SHA256SUMS itself.
  said=$(sha256sum --check --strict --quiet SHA256SUMS 2>&1) || die "the bundle $PWD is damaged:"$'\n'"$(
    sed -E 's/: FAILED open or read$/ is missing or unreadable/; s/: FAILED$/ is damaged/; /^sha256sum: .*SHA256SUMS|improperly/!{/^sha256sum:/d}; s/^/    /' <<<"$said"
  )" "copy these files again, or the whole directory"
  # shellcheck source=/dev/null
  system=$(. /etc/os-release && echo "$ID-${VERSION_ID:-}")
  [[ $system == "$(fact system)" ]] || die "the bundle is for $(fact system), but this host runs $system" "use a host that runs $(fact system)"
  architecture=$(dpkg --print-architecture)
  [[ " $(fact architectures) " == *" $architecture "* ]] ||
    die "the bundle is for $(fact architectures), but this host has the architecture $architecture" \
      "use another host, or add \`--architecture $architecture\` to \`kubeadm-ha bundle create\`"
  suite=$(fact suite)
}

# Fails if a port is in use, unless the mirror's own service is running.
check_port() { # PORT SERVICE
  local found
  found=$(listeners "$1")
  [[ -z $found ]] || systemctl is-active --quiet "$2" ||
    die "another service has port $1: $(tr -s ' \n' ' ' <<<"$found")" "stop and disable that service, or use another host"
}

# Collects the files that the mirror lacks in new_files. Fails if the mirror has one of the bundle's files with other content.
collect_new_files() {
  local file
  # A line of SHA256SUMS has a digest and a path. Only the files below web/ are for nginx. apt's signed index (InRelease) is listed and
  # copied last, so that apt never sees the index without its packages.
  while read -r _ file; do
    [[ $file == web/* ]] || continue
    if [[ ! -e $ROOT/$file ]]; then
      new_files+=("$file")
    elif ! cmp -s "$file" "$ROOT/$file"; then
      die "the mirror has $ROOT/$file with other content than the bundle" "if that file is damaged, or no cluster needs it, delete it"
    fi
  done < <(grep -v '/InRelease$' SHA256SUMS && grep '/InRelease$' SHA256SUMS)
}

# Collects the images that the mirror lacks in new_images, each as "DIRECTORY NAME DIGEST OLD_DIGEST ARCHITECTURE...". OLD_DIGEST is the
# digest that the mirror has under NAME now, or "-". Fails if the new image lacks an architecture of the old image, which nodes may need.
collect_new_images() {
  local directory name digest architectures old_digest old_architectures architecture
  while read -r directory name digest architectures; do
    old_digest='' old_architectures=''
    if [[ -f $ADDED ]]; then
      read -r _ old_digest old_architectures < <(awk -v name="$name" '$1 == name { last = $0 } END { print last }' "$ADDED")
    fi
    if [[ $old_digest == "$digest" ]]; then continue; fi
    for architecture in $old_architectures; do
      [[ " $architectures " == *" $architecture "* ]] ||
        die "the mirror has $name for $architecture, and the bundle would replace it by an image without that architecture" \
          "add \`--architecture $architecture\` to \`kubeadm-ha bundle create\`"
    done
    new_images+=("$directory $name $digest ${old_digest:--} $architectures")
  done < <(fact image)
}

# Fails if the disk has too little room for the new files, the new images, and the packages that the mirror itself needs.
check_room() {
  local needed=0 paths=("${new_files[@]}" "${new_images[@]%% *}")
  # The last line of du has the total in MB. The 20 MB are a margin.
  ((${#paths[@]} == 0)) || needed=$(du -cm --apparent-size "${paths[@]}" | awk 'END { print $1 + 20 }')
  # 200 MB is enough for the packages that we install, on any of the supported systems.
  if ! command -v docker-registry >/dev/null; then
    (($(free_mb /usr) >= 200)) || die "the packages need 200 MB in /usr, but only $(free_mb /usr) MB are free" "free some space there"
    needed=$((needed + 200))
  fi
  (($(free_mb "$ROOT") >= needed)) || die "the mirror needs $needed MB more in $ROOT, but only $(free_mb "$ROOT") MB are free" "$FULL_DISK_FIX"
}

# Copies new_files into the mirror. Each file appears there complete, by a rename.
add_files() {
  local file
  echo "Adding ${#new_files[@]} files"
  for file in "${new_files[@]}"; do
    try "$file cannot be copied" "check the disk that has the bundle" install -m 644 "$file" "$WORK/file"
    sync -d "$WORK/file"
    mkdir -p "$ROOT/${file%/*}"
    mv "$WORK/file" "$ROOT/$file"
  done
}

# Installs nginx, the registry and their tools. apt's options make it use only the bundle's repository, and leave the host's own lists
# alone. apt reads the repository's copy in the mirror, because apt's unprivileged user may not be allowed to read the bundle.
install_packages() {
  local name packages apt=(env DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 apt-get --quiet --yes -o DPkg::Lock::Timeout=300
    -o "Dir::Etc::SourceList=$WORK/sources.list" -o Dir::Etc::SourceParts=- -o "Dir::State::Lists=$WORK/lists"
    -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= -o Dpkg::Options::=--force-confold)
  read -ra packages < <(fact packages)
  echo "Installing ${packages[*]}"
  # The packages would start these services with their own settings, on the mirror's ports.
  for name in docker-registry nginx; do
    systemctl is-active --quiet "$name" || try "$name cannot be masked" "delete /etc/systemd/system/$name.service" systemctl mask "$name"
  done
  mkdir -p "$WORK/lists/partial"
  put "$WORK/sources.list" <<<"deb [signed-by=$ROOT/web/apt/$suite/key.asc] file:$ROOT/web/apt $suite/"
  try "apt does not accept the bundle's repository" "check this host's clock, which says $(date)" "${apt[@]}" update --error-on=any
  try "the packages cannot be installed" "do what apt says; if this host has newer packages than the bundle, make a new bundle" \
    "${apt[@]}" install --no-install-recommends --no-remove "${packages[@]}"
}

# Prints a configuration for docker-registry. HTTP is the YAML of its section `http`.
registry_settings() { # DIRECTORY READ_ONLY HTTP
  printf '%s\n' "version: 0.1" "log: { level: warn }" "http: $3" "storage:" "  filesystem: { rootdirectory: $1 }" \
    "  maintenance: { uploadpurging: { enabled: false }, readonly: { enabled: $2 } }"
}

# Adds new_images to the mirror. A registry that runs out of space leaves half-written files, so the real registry is not written to.
# The images are pushed to a temporary registry instead, in a network namespace that only root can enter. Its files then move into the
# mirror.
add_images() {
  local image directory name digest old_digest architectures target part file
  echo "Adding ${#new_images[@]} images"
  ((${#new_images[@]} > 0)) || return 0
  # The registry's validation is off. It would refuse a multi-platform image whose variant for Windows names its layers by URLs.
  { registry_settings "$WORK/registry" false "{ addr: '127.0.0.1:5001' }" && echo "validation: { disabled: true }"; } | put "$WORK/registry.yml"
  # --pdeathsig ends the registry if this script is killed. `9>&-` keeps the registry from inheriting this script's lock.
  OTEL_TRACES_EXPORTER=none unshare --net sh -c "ip link set lo up && exec setpriv --pdeathsig KILL docker-registry serve $WORK/registry.yml" \
    >"$LOG" 2>&1 9>&- &
  registry_pid=$!
  wait_for_port 5001 "$registry_pid" nsenter --target "$registry_pid" --net ||
    die "the registry does not start: $(tail -n 5 "$LOG")" "correct that, and run this script again"
  for image in "${new_images[@]}"; do
    read -r directory name digest old_digest architectures <<<"$image"
    echo "  $name"
    [[ $old_digest == - ]] || echo "    its tag moves to $digest; the mirror keeps the earlier image as $old_digest"
    # The image is pushed by digest first, and then by name. That keeps skopeo from converting the image, which would change its digest.
    # skopeo only has --preserve-digests since version 1.6.
    for target in "${name%%[:@]*}@$digest" "$name"; do
      try "$name cannot be added" "check the bundle with \`kubeadm-ha bundle check\`" nsenter --target "$registry_pid" --net skopeo --insecure-policy \
        copy --quiet --all --dest-tls-verify=false --digestfile "$WORK/digest" "dir:$directory" "docker://127.0.0.1:5001/$target"
      [[ $(<"$WORK/digest") == "$digest" ]] || die "skopeo has changed the digest of $name" "report this to kubeadm-ha, with \`skopeo --version\`"
    done
  done
  sync --file-system "$WORK"
  # Blobs move first and tags last, so that nothing appears before what it refers to.
  for part in v2/blobs _layers _manifests/revisions _manifests/tags; do
    while read -r file; do
      mkdir -p "$ROOT/${file%/*}"
      mv "$WORK/$file" "$ROOT/$file"
    done < <(cd "$WORK" && find registry -type f -path "*/$part/*")
  done
  sync --file-system "$WORK"
  # The new images are appended to $ADDED, with the fields 2, 3 and 5 onward: name, digest and architectures.
  { cat_if_present "$ADDED" && printf '%s\n' "${new_images[@]}" | cut -d ' ' -f 2,3,5-; } | put "$ADDED"
}

# Prints a new key and its certificate. The certificate is self-signed, unless the options name a CA.
new_certificate() { # NAME DAYS OPTION...
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -config /dev/null -subj "/CN=$1" -days "$2" -keyout - "${@:3}" 2>"$WORK/said" ||
    die "a certificate cannot be made: $(<"$WORK/said")" "correct that, and run this script again"
}

# Creates the CA and the registry's certificate. Each file has both a key and its certificate, so that one rename replaces the pair.
# The CA has no name constraints, because they would rule out a later change of address. The nodes trust the CA for this registry alone.
# Earlier addresses stay in the certificate, because a cluster may still use them.
make_certificates() {
  local pem names=
  if [[ ! -f $ETC/ca.pem ]]; then
    pem=$(new_certificate "kubeadm-ha mirror CA" 36500 -addext basicConstraints=critical,CA:TRUE,pathlen:0 -addext keyUsage=critical,keyCertSign)
    put "$ETC/ca.pem" 600 <<<"$pem"
  fi
  # $names lists the addresses in the present certificate, as in "IP:192.168.1.5,DNS:mirror.example.com".
  # That certificate stays if it has this address ($subject), is signed by our CA, and is valid for five more years.
  [[ ! -f $ETC/server.pem ]] || names=$(openssl x509 -in "$ETC/server.pem" -noout -ext subjectAltName | sed '1d; s/ Address//g; s/ //g')
  if [[ ,$names, != *",$subject,"* ]]; then
    names=$subject${names:+,$names}
  elif openssl verify -CAfile "$ETC/ca.pem" "$ETC/server.pem" &>/dev/null &&
    openssl x509 -in "$ETC/server.pem" -noout -checkend $((5 * 365 * 86400)) >/dev/null; then
    return
  fi
  pem=$(new_certificate "kubeadm-ha mirror" 3650 -CA "$ETC/ca.pem" -CAkey "$ETC/ca.pem" -addext "subjectAltName=$names" \
    -addext basicConstraints=critical,CA:FALSE -addext keyUsage=critical,digitalSignature -addext extendedKeyUsage=serverAuth)
  put "$ETC/server.pem" 640 docker-registry <<<"$pem"
}

# Waits up to a minute until a process listens on a port. Fails if the process ends before that.
wait_for_port() { # PORT PID [COMMAND THAT ENTERS A NAMESPACE...]
  local deadline=$((SECONDS + 60))
  until [[ $("${@:3}" ss -Hltnp "sport = :$1" 2>/dev/null) == *"pid=$2,"* ]]; do
    [[ -d /proc/$2 ]] && ((SECONDS < deadline)) || return 1
    sleep 0.2
  done
}

# Installs and starts a systemd service. A running service is only restarted if its unit, its program or one of the FILEs has changed.
# NAME.started keeps the digest of those files from the last start.
run_service() { # NAME PORT USER COMMAND FILE...
  local name=$1 port=$2 user=$3 command=$4 unit=/etc/systemd/system/$1.service digest
  printf '%s\n' "# Written by kubeadm-ha" "[Unit]" "Description=Mirror of kubeadm-ha, port $port" "After=network.target" "RequiresMountsFor=$ROOT" \
    "[Service]" "Type=exec" "User=$user" "Environment=OTEL_TRACES_EXPORTER=none" "ExecStart=$command" "Restart=always" "RestartSec=2" \
    "[Install]" "WantedBy=multi-user.target" | put "$unit"
  digest=$(cat "$unit" "${command%% *}" "${@:5}" | sha256sum)
  systemctl daemon-reload
  systemctl enable --quiet --no-reload "$name"
  if systemctl is-active --quiet "$name" && grep -qsxF "$digest" "$ETC/$name.started"; then return; fi
  if ! systemctl restart "$name" || ! wait_for_port "$port" "$(systemctl show --value --property MainPID "$name")"; then
    die "$name does not start" "see why with \`journalctl -u $name\`, correct that, and run this script again"
  fi
  put "$ETC/$name.started" <<<"$digest"
}

# Writes the configurations of nginx and of the read-only registry, and starts both.
serve() {
  printf '%s\n' "# Written by kubeadm-ha" "daemon off; user www-data; pid /run/$WEB.pid; error_log stderr; events {}" \
    "http { access_log off; sendfile on; default_type application/octet-stream; server { listen 80; root $ROOT/web; } }" | put "$ETC/nginx.conf"
  registry_settings "$ROOT/registry" true "{ addr: ':5000', tls: { certificate: $ETC/server.pem, key: $ETC/server.pem } }" | put "$ETC/registry.yml"
  run_service "$WEB" 80 root "/usr/sbin/nginx -c $ETC/nginx.conf" "$ETC/nginx.conf"
  run_service "$REGISTRY" 5000 docker-registry "/usr/bin/docker-registry serve $ETC/registry.yml" "$ETC/registry.yml" "$ETC/server.pem"
}

# Writes the settings and the public files that the Pulumi project needs, and tells the user how to fetch them.
report() {
  local to=$ROOT/settings
  openssl x509 -in "$ETC/ca.pem" | put "$to/mirror-ca.crt"
  put "$to/mirror-$suite.asc" <"$ROOT/web/apt/$suite/key.asc"
  # The signing keys of earlier bundles are deleted here, so that the user copies only the current key.
  find "$to" -name 'mirror-*.asc' ! -name "mirror-$suite.asc" -delete
  printf '%s\n' "mirror:" "  apt:" "    url: http://$address/apt" "    suite: $suite/" "    keyFile: mirror-$suite.asc" \
    "  images: https://$address:5000" "  files: http://$address/files" \
    "registries:" "  - host: $address:5000" "    caFile: mirror-ca.crt" | put "$to/mirror.yaml"
  printf '\nThe mirror is ready. Its certificate expires on %s; a run of this script in the five years before renews it.\n' \
    "$(openssl x509 -in "$ETC/server.pem" -noout -enddate | awk -F '[= ]+' '{ print $3, $2, $5 }')"
  # The warning is for an IP address that no interface of this host has, as behind NAT.
  [[ $subject != IP:* || $(ip -4 address) == *" $address"[/\ ]* ]] || echo "warning: $address is not an address of this host; check that it leads here"
  [[ $(ufw status 2>/dev/null) != "Status: active"* ]] || echo "ufw is active. Open the mirror's ports: sudo ufw allow 80,5000/tcp"
  printf '\nCopy its three public files into the directory of your Pulumi project:\n\n  scp %s .\n\n' "'${SUDO_USER:-root}@$address:$to/*'"
  printf '%s\n\n' "mirror.yaml has these settings, for \`kubeadm-ha init --settings mirror.yaml\` or for an existing stack file:"
  cat "$to/mirror.yaml"
}

main() {
  address=
  (($# != 1)) || address=$1
  ((EUID == 0)) || die "this script must run as root" "run \`sudo bash $0 ${address:-ADDRESS}\`"
  check_address
  cd -- "$(dirname -- "$0")"
  exec 9>/run/kubeadm-ha-mirror.lock
  flock --nonblock 9 || die "this script is already running on this host" "wait until that run has ended"
  check_bundle
  check_port 80 "$WEB"
  check_port 5000 "$REGISTRY"
  # The lock is ours, so whatever is left here comes from a script that was killed.
  rm -rf "$WORK" "$LOG"
  collect_new_files
  collect_new_images
  check_room
  trap '[[ -z $registry_pid ]] || kill "$registry_pid" 2>/dev/null || true; rm -rf "$WORK" "$LOG"' EXIT
  # Subshells inherit the ERR trap. Only the main shell reports the error, so that it is printed once.
  trap '((BASH_SUBSHELL > 0)) || die "\`$BASH_COMMAND\` has failed" "correct the cause above, such as a full disk, and run this script again"' ERR
  mkdir -p "$WORK" "$ROOT/registry"
  add_files
  install_packages
  add_images
  make_certificates
  serve
  report
}

main "$@"
