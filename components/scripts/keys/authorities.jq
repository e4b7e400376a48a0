# Functions for the ConfigMaps that have the cluster's CAs.

# Takes the ConfigMap extension-apiserver-authentication, and gives the patch after which it has exactly the certificates of these two
# texts, or nothing if it has them, whatever their order and their white space. The front proxy's CA is only set if the ConfigMap already
# has its key. That CA must not be there without the list of the names that it may certify, which this patch does not write.
def client_authorities_patch($clients; $proxy):
  def certificates: [scan("-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----") + "\n"];
  def digest: certificates | map(gsub("\\s"; "")) | unique;
  (.data // {}) as $has
  | {"client-ca-file": $clients} + if $has["requestheader-client-ca-file"] then {"requestheader-client-ca-file": $proxy} else {} end
  | with_entries(select((.value | digest) != ($has[.key] // "" | digest)) | .value |= (certificates | join("")))
  | select(length > 0) | {data: .};

# Takes the list of the Namespaces and that of the ConfigMaps kube-root-ca.crt, and gives the names of the namespaces that lack one of the
# certificates in $cas. More certificates are fine, because the user's own file may have them. The controller manager skips a namespace
# that is being deleted. The comparison is of the certificates' Base64 without white space.
def namespaces_lacking($cas): . as [$namespaces, $maps]
  | [$cas | gsub("\\s"; "") | scan("-----BEGINCERTIFICATE-----([^-]+)")[]] as $wanted
  | [$namespaces.items[] | select(.status.phase == "Active").metadata.name]
    - [$maps.items[] | select(.data["ca.crt"] // "" | gsub("\\s"; "") as $has | all($wanted[]; inside($has))).metadata.namespace];
