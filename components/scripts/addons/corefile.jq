# Edits the Corefile, CoreDNS's configuration, for the step `addons`. $protection is its COREFILE_PROTECTION.

# Inserts the protection, except in two cases. A Corefile with an unusual directive already looks edited to kubeadm. The exact default of
# 1.30 has no edits to lose. $usual matches a line that a default Corefile may have. $default has single spaces between its words.
def protected_corefile($protection; $domain):
  ("^\\s*(#|[{}]|$|(\\.:53|errors|health|lameduck|ready|kubernetes|pods|upstream|fallthrough|ttl|prometheus|forward|proxy" +
    "|max_concurrent|cache|loop|reload|loadbalance)\\b)") as $usual
  | (".:53 { errors health { lameduck 5s } ready kubernetes \($domain) in-addr.arpa ip6.arpa { pods insecure fallthrough in-addr.arpa" +
    " ip6.arpa ttl 30 } prometheus :9153 forward . /etc/resolv.conf { max_concurrent 1000 } cache 30 loop reload loadbalance }") as $default
  | if all(split("\n")[]; test($usual)) and ([scan("\\S+")] | join(" ")) != $default
    then sub("(?<before>(^|\n)[ \t]*)\\.:53"; "\(.before)\($protection).:53") else . end;

def unprotected_corefile($protection): split($protection) | join("");

# Takes the ConfigMap, and gives the patch that changes its Corefile by `edit`, or nothing if that changes nothing. The patch has the
# ConfigMap's resourceVersion, so it cannot undo an edit that somebody makes meanwhile.
def corefile_patch(edit): (.data.Corefile // empty) as $old | ($old | edit) as $new | select($new != $old)
  | {metadata: {resourceVersion: .metadata.resourceVersion}, data: {Corefile: $new}};
