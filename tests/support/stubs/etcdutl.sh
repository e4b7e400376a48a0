#!/usr/bin/bash
# etcdutl for the scripts' tests. A snapshot is `revision N` and a line with its data, with a SHA-256 behind them, as etcd appends it.
#   /etcd/full   the disk becomes full during a restore
#   /etcd/old    it has no command for a restore, as etcdctl 3.6
# Restored data have etcd's new revision in member/revision.
set -euo pipefail

revision_in() {
  sed -n 's/^revision //p' "$1" | head -n 1
}

case "$*" in
  'snapshot status '*' -w json')
    revision=$(revision_in "$3")
    [[ $revision =~ ^[0-9]+$ ]] || {
      echo "Error: snapshot file integrity check failed" >&2
      exit 1
    }
    printf '{"hash":1,"revision":%s,"totalKey":2}\n' "$revision"
    ;;
  'snapshot restore --help') [[ -e /etcd/old ]] || echo '      --bump-revision uint' ;;
  'snapshot restore '*' --data-dir '*' --bump-revision '[1-9]*' --mark-compacted --name '*)
    source=$3 skipped=no
    [[ $4 != --skip-hash-check ]] || skipped=yes
    all=$*
    folder=${all#* --data-dir }
    folder=${folder%% *}
    [[ ! -e $folder ]] || {
      echo "Error: data-dir \"$folder\" not empty" >&2
      exit 1
    }
    mkdir -p "$folder/member/snap" "$folder/member/wal"
    [[ ! -e /etcd/full ]] || {
      head -c 9 "$source" >"$folder/member/snap/db"
      echo "Error: write $folder/member/snap/db: no space left on device" >&2
      exit 1
    }
    touch "$folder/member/wal/0.wal"
    if [[ $skipped == yes ]]; then cp "$source" "$folder/member/snap/db"; else head -c -32 "$source" >"$folder/member/snap/db"; fi
    bump=${all#* --bump-revision }
    echo $(($(revision_in "$source") + ${bump%% *})) >"$folder/member/revision"
    # Its only member, which is running once etcd is started.
    name=${all#* --name } url=${all#* --initial-advertise-peer-urls }
    name=${name%% *} url=${url%% *}
    printf 'restored, started, %s, %s, %s, false\n' "$name" "$url" "${url/2380/2379}" >/etcd/members
    echo restored >"$folder/member/id"
    ;;
  *)
    echo "unexpected call: etcdutl $*" >&2
    exit 97
    ;;
esac
