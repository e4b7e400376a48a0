# Prints a line `MODE USER:GROUP BYTES PATH` for each file at or below FILE_PATH, for `kubeadm-ha adopt`. It stops after a hundred.
: "${HOST_NAME:?}" "${FILE_PATH:?}"

main() {
  [[ ! -e $FILE_PATH ]] || { find -L "$FILE_PATH" -xdev -type f -printf '%m %U:%G %s %p\n' || true; } | head -n 100
}
