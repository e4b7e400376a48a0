# Writes containerd's configuration when a node is prepared, restarts containerd if needed, and checks that it serves the kubelet.
# Uses host/containerd-service.sh (configure_containerd_service, configure_containerd_start, limit_open_files).
# Uses host/containerd-version.sh (config_in_version, config_version, toml_keys, toml_settings, versions_of).
# Uses host/drop-ins.sh (drop_in_problem), host/registry-files.sh (is_of_registries).
# Uses lib/baseline.sh (service_to_baseline, text_to_baseline, to_baseline), lib/commands.sh (run_logged, unmask).
# Uses lib/files.sh (is_ours, keep_original, write_file, write_if_changed), lib/flush.sh (end_work), lib/lib.sh (die).
# Uses lib/wait.sh (wait_until), node/node-smoke-test.sh (containerd_error), node/node.sh (joined_before, kubeadm_images).

# This file has the last configuration that worked, until containerd runs with the new one.
FORMER_CONFIG=$STATE/containerd-former.toml
# On a node that has joined, a new configuration waits in this file until the node's update (update-node.sh).
WANTED_CONTAINERD_TOML=$STATE/containerd-wanted.toml
# This file lists the settings that we have written. Only these may be dropped when the stack file no longer has them.
OUR_KEYS=$STATE/containerd-keys

# write_registry_mirror: writes the default hosts.toml for `mirror.images`, or removes it when that setting is gone.
write_registry_mirror() {
  local file=$CERTS_D/_default/hosts.toml
  if [[ -n $REGISTRY_MIRROR ]]; then
    write_if_changed "$file" 0644 "$REGISTRY_MIRROR"
  elif is_ours "$file" && ! is_of_registries "$file"; then
    rm -f "$file"
  fi
}

# configure_containerd: writes config.toml and the unit's drop-ins, and restarts containerd if they have changed. If containerd rejects the
# new configuration, the previous one is put back, and the step ends.
configure_containerd() {
  # The marker file exists until containerd is known to run with its files.
  local config=$CONTAINERD_TOML restart_marker=$STATE/containerd-restart versions text said must_restart=no
  versions=$(write_config_versions)
  text=$(<"$versions/$(config_version).toml")
  said=$(drop_in_problem "$text")
  [[ -z $said ]] || die "$said" "correct or remove that file, then $RUN_AGAIN; containerd was not changed"
  keep_original "$config"
  # The baseline has the wanted text, even if the file only gets it with this node's update.
  text_to_baseline "$config" <<<"$text"
  to_baseline containerd_keys "$config"
  to_baseline drop_ins "$DROP_INS"
  rm -f "$WANTED_CONTAINERD_TOML"
  # All nodes are prepared at once. So a member with a working containerd keeps its present settings until this node's update.
  if joined_before && ! has_settings "$versions"/?.toml && [[ -f $config ]] && has_cri; then
    write_if_changed "$WANTED_CONTAINERD_TOML" 0600 "$text"
    text=$(<"$config")
  fi
  # An interrupted run may have changed the configuration without restarting containerd.
  if [[ -f $restart_marker ]]; then must_restart=yes; fi
  run_logged touch "$restart_marker"
  # Other settings need a restart, unless they wait for the update.
  if [[ ! -f $WANTED_CONTAINERD_TOML ]] && ! has_settings "$versions"/?.toml; then must_restart=yes; fi
  # The new keys are recorded before the file has them, so that the run after an interruption does not take them for the user's.
  if [[ $must_restart == yes ]]; then keys_in_all_versions >>"$OUR_KEYS"; fi
  # write_file calls keep_former_config just before it replaces the file, and fails if the text is the same.
  write_file "$config" 0644 keep_former_config "$config" <<<"$text" || true
  configure_containerd_start
  # These two functions succeed if they have changed a drop-in. A member only gets a new limit of open files in its update, and so DRAFT=''
  # keeps that drop-in out of this step's baseline. An adopted node only restarts containerd in its update, with the new configuration.
  if ! joined_before && DRAFT='' limit_open_files; then must_restart=yes; fi
  if configure_containerd_service && [[ -z ${ADOPT:-} || ! -f $WANTED_CONTAINERD_TOML ]]; then must_restart=yes; fi
  unmask containerd.service
  # This also reloads systemd, even if the unit is enabled already.
  run_logged systemctl enable containerd
  service_to_baseline containerd
  if [[ $must_restart == yes ]] || ! systemctl is-active -q containerd; then restart_containerd; fi
  if wait_until 30 containerd ctr --connect-timeout 2s version && has_cri; then
    write_if_changed "$OUR_KEYS" 0600 "$(toml_keys <<<"$text" && keys_in_all_versions)"
    end_work "$FORMER_CONFIG" "$restart_marker"
    return
  fi
  roll_containerd_config_back "$restart_marker"
}

# roll_containerd_config_back MARKER: gives containerd its previous configuration, if there is one, and ends the step with its error.
roll_containerd_config_back() {
  local said
  said=$(containerd_error)
  [[ -f $FORMER_CONFIG ]] || die "containerd does not serve the kubelet: $said" "journalctl -u containerd"
  mv -f "$FORMER_CONFIG" "$CONTAINERD_TOML"
  restart_containerd
  end_work "$1"
  die "containerd rejects its new configuration: $said" \
    "correct containerd.settings in the stack file, then $RUN_AGAIN; this host has its previous configuration back"
}

# write_config_versions: writes the wanted configuration in the format versions 2, 3 and 4 (containerd-version.sh), and prints their
# directory. The directory of the configuration in use stays, because the node may have to return to that configuration.
write_config_versions() {
  local sandbox root folder used version text
  # The sandbox image is the pause image, which kubeadm names unless the parameter SANDBOX_IMAGE does.
  sandbox=${SANDBOX_IMAGE:-$(kubeadm_images | sed -n '\|/pause:|p')}
  # If the host's configuration sets `root`, that is kept, because its images and containers are there. sed stops at the first [table].
  root=$(sed -nE '/^\s*\[/q; s/^\s*(root\s*=)/\1/p' "$CONTAINERD_TOML" 2>>"$LOG") || true
  folder=$CONFIG_VERSIONS/$(sha256sum <<<"$root$sandbox$CONTAINERD_CONFIG$CONTAINERD_2_CONFIG" | cut -c 1-16)
  for version in 2 3 4; do
    text=$(config_in_version "$version")
    write_if_changed "$folder/$version.toml" 0600 "${root:+$root$'\n'}${text//@SANDBOX_IMAGE@/$sandbox}"
  done
  used=$(versions_of "$CONTAINERD_TOML") || used=$folder
  find "$CONFIG_VERSIONS" -mindepth 1 -maxdepth 1 ! -path "$folder" ! -path "$used" -exec rm -r {} +
  printf '%s' "$folder"
}

# keys_in_all_versions: prints the keys that config.toml may have after a start of containerd.
keys_in_all_versions() {
  local file
  for file in "$CONFIG_VERSIONS"/*/?.toml; do [[ ! -f $file ]] || toml_keys <"$file"; done | sort -u
}

# has_settings FILE...: succeeds if config.toml has the settings of one of these files, so that containerd needs no restart for them. `root`
# and `imports` are not compared: the first never changes, and whoever adds a drop-in restarts containerd.
has_settings() {
  local file ignored='/^(imports|root)=/d'
  [[ -f $CONTAINERD_TOML ]] || return 1
  for file; do
    if cmp -s <(toml_settings <"$CONTAINERD_TOML" | sed -E "$ignored") <(toml_settings <"$file" | sed -E "$ignored"); then return; fi
  done
  return 1
}

# refuse_lost_settings: ends the step if somebody has added settings to our file. The preflight warns of a new host's own file.
refuse_lost_settings() {
  local lost
  [[ -f $CONTAINERD_TOML ]] || return 0
  is_ours "$CONTAINERD_TOML" || joined_before || return 0
  lost=$(lost_settings)
  [[ -n $lost ]] || return 0
  die "$CONTAINERD_TOML has settings that are not in the stack file and would be lost: ${lost//$'\n'/, }" \
    "add them to containerd.settings, or move them to a file in $DROP_INS (kubeadm-ha/docs/configure/containerd.md), or delete them, then $RUN_AGAIN"
}

# lost_settings: prints the keys in containerd's configuration that are not ours.
lost_settings() {
  toml_keys <"$CONTAINERD_TOML" | grep -vxFf <(toml_keys <<<"$CONTAINERD_CONFIG" && echo root && cat "$OUR_KEYS" 2>>"$LOG") || true
}

# keep_former_config FILE: keeps the last configuration that worked. After an interrupted run the copy exists, and is not replaced.
keep_former_config() {
  if [[ ! -f $FORMER_CONFIG ]]; then cat "$1" >"$FORMER_CONFIG" 2>/dev/null || true; fi
  sync "$FORMER_CONFIG"
}

# restart_containerd: never fails. The caller checks whether containerd runs.
restart_containerd() {
  systemctl restart containerd >>"$LOG" 2>&1 || true
}

# has_cri: succeeds if containerd has loaded the plugin that the kubelet uses. With a mistake in its settings containerd runs without it.
has_cri() {
  ctr --connect-timeout 2s plugins ls 2>>"$LOG" |
    awk '$1 == "io.containerd.grpc.v1" && $2 == "cri" && $NF == "ok" { ok = 1 } END { exit !ok }'
}

# has_loaded_containers: fails while containerd still refuses the kubelet's requests. Before 1.6.22, containerd reports that it is ready too
# early. Hosts have no crictl, so curl sends the kubelet's first request, which is an empty gRPC message.
has_loaded_containers() {
  local answer
  answer=$(printf '\0\0\0\0\0' | curl -s -m 5 -D - -o /dev/null --noproxy '*' --http2-prior-knowledge -H content-type:application/grpc \
    --data-binary @- --unix-socket /run/containerd/containerd.sock http://localhost/runtime.v1.RuntimeService/Version) || true
  [[ $answer != *"not initialized yet"* ]]
}
