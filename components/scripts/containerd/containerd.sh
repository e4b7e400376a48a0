# Writes containerd's configuration when a node is prepared, restarts containerd if needed, and checks that it serves the kubelet.
# All nodes are prepared at once. So a node that has joined and works does not get new settings here, but later in its step `update`.
# There are two kinds of drop-ins: containerd's own in the directory DROP_INS, and those of its systemd unit.
# Uses containerd/containerd-service.sh (configure_containerd_service, configure_containerd_start, limit_open_files).
# Uses containerd/containerd-version.sh (CONFIG_VERSIONS, CONTAINERD_TOML, DROP_INS, config_in_version, config_version, toml_keys).
# Uses containerd/containerd-version.sh (toml_settings, versions_of), containerd/drop-ins.sh (drop_in_problem).
# Uses containerd/images.sh (wanted_pause_image), host/adoptee.sh (is_listed_for_adoption), host/membership.sh (joined_before).
# Uses host/service-errors.sh (containerd_error).
# Uses lib/baseline.sh (add_service_to_baseline, add_text_to_baseline, add_to_baseline, without_baseline).
# Uses lib/commands.sh (RUN_AGAIN, run_logged, unmask), lib/files.sh (is_ours, keep_original, write_file, write_if_changed).
# Uses lib/flush.sh (end_work), lib/lib.sh (LOG, STATE, die), lib/paths.sh (OUR_KEYS), lib/wait.sh (wait_until).
# Reads the parameters CONTAINERD_2_CONFIG, CONTAINERD_CONFIG.

# This file has the last configuration that worked, until containerd runs with the new one.
FORMER_CONFIG=$STATE/containerd-former.toml
# On a node that has joined, a new configuration waits in this file until the node's update (update-node.sh).
WANTED_CONTAINERD_TOML=$STATE/containerd-wanted.toml

# configure_containerd: writes config.toml and the unit's drop-ins, and restarts containerd if they have changed. If containerd rejects the
# new configuration, the previous one is put back, and the step ends.
configure_containerd() {
  # restart_marker is a file that exists until containerd is known to run with the new configuration.
  local config=$CONTAINERD_TOML restart_marker=$STATE/containerd-restart versions text said must_restart=no
  # `versions` is the directory with the wanted configuration, and `text` is that configuration in the format that this host needs.
  versions=$(write_config_versions)
  text=$(<"$versions/$(config_version).toml")
  said=$(drop_in_problem "$text")
  [[ -z $said ]] || die "$said" "correct or remove that file, then $RUN_AGAIN; containerd was not changed"
  keep_original "$config"
  # The baseline has the wanted text, even if the file only gets it with this node's update. The next two entries make `kubeadm-ha drift`
  # look for keys that somebody else has added, and at the drop-ins.
  add_text_to_baseline "$config" <<<"$text"
  add_to_baseline containerd_keys "$config"
  add_to_baseline drop_ins "$DROP_INS"
  rm -f "$WANTED_CONTAINERD_TOML"
  # If a working node of the cluster has other settings than the wanted ones, the new text is saved for its update, and the file stays.
  if joined_before && ! config_has_settings_of "$versions"/?.toml && [[ -f $config ]] && has_cri; then
    write_if_changed "$WANTED_CONTAINERD_TOML" 0600 "$text"
    text=$(<"$config")
  fi
  # An interrupted run may have changed the configuration without restarting containerd.
  if [[ -f $restart_marker ]]; then must_restart=yes; fi
  run_logged touch "$restart_marker"
  # New settings need a restart, unless they wait for the update.
  if [[ ! -f $WANTED_CONTAINERD_TOML ]] && ! config_has_settings_of "$versions"/?.toml; then must_restart=yes; fi
  # The new keys are recorded before the file has them, so that the run after an interruption does not take them for the user's.
  if [[ $must_restart == yes ]]; then keys_in_all_versions >>"$OUR_KEYS"; fi
  write_file "$config" 0644 keep_former_config "$config" <<<"$text" || true
  configure_containerd_start
  # A node that has joined only gets a new limit in its update. So the drop-in belongs to the update's baseline, and not to this step's.
  if ! joined_before && without_baseline limit_open_files; then must_restart=yes; fi
  # A node that is being adopted is not restarted for a changed unit if a new configuration waits: its update restarts containerd anyway.
  if configure_containerd_service && ! { is_listed_for_adoption && [[ -f $WANTED_CONTAINERD_TOML ]]; }; then must_restart=yes; fi
  unmask containerd.service
  # This also reloads systemd, even if the unit is enabled already.
  run_logged systemctl enable containerd
  add_service_to_baseline containerd
  if [[ $must_restart == yes ]] || ! systemctl is-active -q containerd; then restart_containerd; fi
  if wait_until 30 containerd ctr --connect-timeout 2s version && has_cri; then
    write_if_changed "$OUR_KEYS" 0600 "$(toml_keys <<<"$text" && keys_in_all_versions)"
    end_work "$FORMER_CONFIG" "$restart_marker"
    return
  fi
  roll_containerd_config_back "$restart_marker"
}

# roll_containerd_config_back MARKER: gives containerd its previous configuration, if there is one, and ends the step with containerd's
# error. MARKER is the restart marker, which is deleted after the rollback.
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
  sandbox=$(wanted_pause_image)
  # If the host's configuration sets `root`, that is kept, because its images and containers are there. sed stops at the first [table].
  root=$(sed -nE '/^\s*\[/q; s/^\s*(root\s*=)/\1/p' "$CONTAINERD_TOML" 2>>"$LOG") || true
  # The directory is named after a digest of all inputs. CONTAINERD_CONFIG and CONTAINERD_2_CONFIG are the texts for containerd 1 and 2.
  folder=$CONFIG_VERSIONS/$(sha256sum <<<"$root$sandbox$CONTAINERD_CONFIG$CONTAINERD_2_CONFIG" | cut -c 1-16)
  for version in 2 3 4; do
    text=$(config_in_version "$version" "$CONTAINERD_CONFIG" "$CONTAINERD_2_CONFIG")
    write_if_changed "$folder/$version.toml" 0600 "${root:+$root$'\n'}${text//@SANDBOX_IMAGE@/$sandbox}"
  done
  # `used` is the directory of the configuration that config.toml has now. All directories but that one and the new one are deleted.
  used=$(versions_of "$CONTAINERD_TOML") || used=$folder
  find "$CONFIG_VERSIONS" -mindepth 1 -maxdepth 1 ! -path "$folder" ! -path "$used" -exec rm -r {} +
  printf '%s' "$folder"
}

# keys_in_all_versions: prints the TOML keys of all configurations in CONFIG_VERSIONS. They all count as ours, because a start of containerd
# can switch config.toml to another format version.
keys_in_all_versions() {
  local file
  for file in "$CONFIG_VERSIONS"/*/?.toml; do [[ ! -f $file ]] || toml_keys <"$file"; done | sort -u
}

# config_has_settings_of FILE...: succeeds if config.toml has the settings of one of these files, so that containerd needs no restart for
# them. `root` and `imports` are not compared: we never change `root`, and whoever adds a drop-in for `imports` restarts containerd.
config_has_settings_of() {
  local file ignored='/^(imports|root)=/d'
  [[ -f $CONTAINERD_TOML ]] || return 1
  for file; do
    if cmp -s <(toml_settings <"$CONTAINERD_TOML" | sed -E "$ignored") <(toml_settings <"$file" | sed -E "$ignored"); then return; fi
  done
  return 1
}

# refuse_lost_settings: ends the step if somebody has added settings to config.toml, which we would overwrite. A new host's own file is not
# refused, because the preflight has warned of it.
refuse_lost_settings() {
  local lost
  [[ -f $CONTAINERD_TOML ]] || return 0
  is_ours "$CONTAINERD_TOML" || joined_before || return 0
  lost=$(lost_settings "$CONTAINERD_CONFIG")
  [[ -n $lost ]] || return 0
  die "$CONTAINERD_TOML has settings that are not in the stack file and would be lost: ${lost//$'\n'/, }" \
    "add them to containerd.settings, or move them to a file in $DROP_INS (kubeadm-ha/docs/configure/containerd.md), or delete them, then $RUN_AGAIN"
}

# lost_settings WANTED-TEXT: prints the keys in containerd's configuration that are neither in the text nor recorded as ours.
lost_settings() {
  toml_keys <"$CONTAINERD_TOML" | grep -vxFf <(toml_keys <<<"$1" && echo root && cat "$OUR_KEYS" 2>>"$LOG") || true
}

# keep_former_config FILE: keeps the last configuration that worked. After an interrupted run the copy exists, and is not replaced.
keep_former_config() {
  if [[ ! -f $FORMER_CONFIG ]]; then cat "$1" >"$FORMER_CONFIG" 2>/dev/null || true; fi
  sync -d "$FORMER_CONFIG" "${FORMER_CONFIG%/*}"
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

# has_loaded_containers: fails while containerd is still starting, and refuses the kubelet's requests. systemd cannot tell, because before
# 1.6.22 containerd reports too early that it is ready. Hosts have no crictl, so curl sends the kubelet's first request. Five zero bytes
# are an empty gRPC message.
has_loaded_containers() {
  local answer
  answer=$(printf '\0\0\0\0\0' | curl -s -m 5 -D - -o /dev/null --noproxy '*' --http2-prior-knowledge -H content-type:application/grpc \
    --data-binary @- --unix-socket /run/containerd/containerd.sock http://localhost/runtime.v1.RuntimeService/Version) || true
  [[ $answer != *"not initialized yet"* ]]
}
