# Lets a step's downloads use the host's HTTP proxy, which lib.sh keeps away from everything else.
# Reads the parameters PROXY_EXCEPTIONS.

# use_proxy: lets the package manager, curl and containerd use the proxy of /etc/environment. The parameter PROXY_EXCEPTIONS lists what they
# reach directly, such as `localhost,10.244.0.0/16`; in a step without it, that is localhost. The variables are set in lowercase, because
# some programs know no others.
use_proxy() {
  local name value
  while IFS='=' read -r name value; do
    export "${name,,}=${value//[\"\']/}"
  done < <(sed -nE 's/^(export +)?((https?|no)_proxy=)/\2/Ip' /etc/environment 2>/dev/null || true)
  export no_proxy="${no_proxy:+$no_proxy,}${PROXY_EXCEPTIONS-localhost}"
}
