#!/usr/bin/bash
# kubeadm's single phases for the scripts' tests. All other calls are for kubeadm.sh, which comes after this text.
#   /cluster/kubeadm-config, kubelet-config, kube-proxy-config   what kubeadm has recorded in the cluster
#   /cluster/coredns-image     the image of CoreDNS
#   /cluster/kube-proxy        the DaemonSet's template. Another one restarts kube-proxy, which /cluster/kube-proxy-restarts records
#   /cluster/certificates      a line `NAME EXPIRY missing|external|local` for each certificate of this host
#   /cluster/kubeadm-rejects   the configuration is wrong, with this text
#   /cluster/tokens            the bootstrap tokens that were asked for
#   /host/kubeadm-version      its own; v1.37.2 by default
#   /host/old-kubeadm          it renders into new folders, as up to 1.31
# Rendered manifests have what the steps read and compare: image, arguments, and where the kubelet checks the component.
set -euo pipefail

all=$*
config=${all#* --config }
config=${config%% *}
case "$*" in
  *' --config '*) ;;
  *) config=/dev/null ;;
esac

# document KIND: sets `document` to this part of kubeadm's configuration.
document() {
  local rest
  [[ -v configuration ]] || read -rN 1000000 configuration <"$config" || true
  rest=$configuration$'---\n'
  while [[ -n $rest ]]; do
    document=${rest%%$'---\n'*}
    [[ $document != *"kind: $1"$'\n'* ]] || return 0
    rest=${rest:${#document}+4}
  done
  document=''
}

# arguments PART: the user's, for a component.
arguments() {
  local line inside=no name value
  document ClusterConfiguration
  while IFS= read -r line; do
    case $inside:$line in
      yes:"$1:" | no:"$1:") inside=yes ;;
      yes:[a-zA-Z]*) inside=no ;;
      yes:*' - name: '*) name=${line#*: } ;;
      yes:*' value: '*) value=${line#*: } && echo "    - --$name=${value//[\'\"]/}" ;;
    esac
  done <<<"$document"
}

# render PART NAME IMAGE ARGUMENT...: the manifest of a static pod.
render() {
  local folder=$KUBEADM_INIT_DRYRUN_DIR
  if [[ -e /host/old-kubeadm ]]; then folder+=/tmp/kubeadm-init-dryrun$$; fi
  folder "$folder"
  {
    printf 'spec:\n  containers:\n  - command:\n    - %s\n' "$2"
    arguments "$1"
    ((${#@} < 4)) || printf '    - %s\n' "${@:4}"
    printf '    image: %s\n    livenessProbe:\n      httpGet:\n        host: 127.0.0.1\n' "$3"
  } >"$folder/$2.yaml"
}

reject_configuration() {
  [[ ! -e /cluster/kubeadm-rejects ]] || {
    cat /cluster/kubeadm-rejects >&2
    exit 1
  }
}

# configure_kubelet: as the cluster's ConfigMap says.
configure_kubelet() {
  mkdir -p /etc/kubernetes/tmp/kubeadm-kubelet-config123
  cp /cluster/kubelet-config /var/lib/kubelet/config.yaml
}

handled=yes version='' address=''
case "$*" in
  'init phase control-plane all --dry-run --config '*)
    reject_configuration
    document ClusterConfiguration
    field version kubernetesVersion "$document"
    [[ $document != *:2379* ]] || servers=$(sed -n 's/^ *- \(https:.*:2379\)$/\1/p' <<<"$document" | paste -sd,)
    document InitConfiguration
    field address advertiseAddress "$document"
    render apiServer kube-apiserver "kube-apiserver:$version" --advertise-address="$address" --etcd-servers="${servers:-https://127.0.0.1:2379}"
    render controllerManager kube-controller-manager "kube-controller-manager:$version"
    render scheduler kube-scheduler "kube-scheduler:$version"
    ;;
  'init phase etcd local --dry-run --config '*)
    document ClusterConfiguration
    field tag imageTag "$document"
    document InitConfiguration
    field address advertiseAddress "$document"
    field name name "$document"
    render etcd etcd "etcd:${tag:-3.7.0-0}" "--initial-cluster=$name=https://$address:2380" --initial-cluster-state=existing --name="$name"
    ;;
  'init phase certs apiserver --config '*)
    document ClusterConfiguration
    field folder certificatesDir "$document"
    folder=${folder:-/etc/kubernetes/pki}
    # It keeps a certificate that exists.
    [[ ! -e $folder/apiserver.crt ]] || exit 0
    names=$(awk '/^ *certSANs:/ { inside = 1; next } inside && /^ *- [^ ]*$/ { print $2; next } { inside = 0 }' <<<"$document")
    alternative=DNS:kubernetes
    for name in $names; do
      if [[ $name =~ ^[0-9.]+$|: ]]; then alternative+=",IP:$name"; else alternative+=",DNS:$name"; fi
    done
    mkdir -p "$folder"
    printf '[req]\ndistinguished_name=name\n[name]\n' >/tmp/openssl.cnf
    openssl req -config /tmp/openssl.cnf -x509 -days 365 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=kube-apiserver \
      -addext "subjectAltName=$alternative" -keyout "$folder/apiserver.key" -out "$folder/apiserver.crt" 2>/dev/null
    ;;
  'init phase upload-config kubeadm --config '*) document ClusterConfiguration && printf %s "$document" >/cluster/kubeadm-config ;;
  'init phase upload-config kubelet --config '*) document KubeletConfiguration && printf %s "$document" >/cluster/kubelet-config ;;
  'version -o short') show /host/kubeadm-version $'v1.37.2\n' ;;
  'init phase bootstrap-token --skip-token-print --config '*) sed -n 's/^bootstrapTokens: //p' >>/cluster/tokens ;;
  'init phase addon kube-proxy --print-manifest --config '*)
    echo '{"kind":"DaemonSet","metadata":{"namespace":"kube-system","name":"kube-proxy"},"spec":{"template":{}}}'
    document KubeProxyConfiguration
    printf %s "$document" | jq -Rsc '{kind: "ConfigMap", metadata: {namespace: "kube-system", name: "kube-proxy"}, data: {config: .}}'
    ;;
  'init phase addon kube-proxy --config '*)
    document KubeProxyConfiguration
    printf %s "$document" >/cluster/kube-proxy-config
    field version kubernetesVersion "$configuration"
    [[ $version == "$(</cluster/kube-proxy)" ]] || echo "$version" | tee /cluster/kube-proxy >>/cluster/kube-proxy-restarts
    ;;
  'init phase addon coredns --config '*) echo registry.k8s.io/coredns/coredns:v1.14.6 >/cluster/coredns-image ;;
  'certs check-expiration -o json')
    jq -Rn '{certificates: [inputs / " " | {name: .[0], expirationDate: .[1], missing: (.[2] == "missing"), externallyManaged: (.[2] == "external")}]}' \
      </cluster/certificates
    ;;
  'certs renew '*)
    grep -q "^$3 .* local\$" /cluster/certificates
    sed -i "s/^$3 .*/$3 2099-01-01T00:00:00Z local/" /cluster/certificates
    if [[ $3 == admin.conf ]]; then echo "renewed" >>/etc/kubernetes/admin.conf; fi
    ;;
  'upgrade node --help') printf 'kubelet-config  Upgrade it\naddon           Upgrade the default addons\n' ;;
  'upgrade node phase kubelet-config' | 'upgrade node --skip-phases=preflight,control-plane,addon') configure_kubelet ;;
  'upgrade node phase kubelet-config --patches '* | 'upgrade node --skip-phases=preflight,control-plane,addon --patches '*)
    configure_kubelet
    jq -r 'to_entries[] | "\(.key): \(.value)"' "${!#}"/kubeletconfiguration* >>/var/lib/kubelet/config.yaml
    ;;
  *) handled=no ;;
esac
[[ $handled == no ]] || exit 0
