// Names and images of the two add-ons that kubeadm-ha ships: Traefik (`ingress`) and local-path-provisioner (`localStorage`).
//
// The program writes their manifests, and they share the code of the user's add-ons, with these special cases in components/scripts/addons:
// - prune.sh deletes Traefik's GatewayClass without the consent that other custom resources need;
// - ingress.sh checks the Ingresses, and unblocks Traefik's rollout;
// - steps/addons/extend-ingress.sh starts Traefik on the nodes that it moves to;
// - workloads.sh does not advise `timeoutSeconds`, which built-in add-ons lack.

/** The name of the add-on that the setting `ingress` makes. The names of the user's add-ons have no dot. */
export const ingressAddon = "kubeadm-ha.ingress";

/** The name of the add-on that the setting `localStorage` makes. */
export const storageAddon = "kubeadm-ha.local-storage";

/** The `controller` of Traefik's IngressClasses. */
export const traefikController = "traefik.io/ingress-controller";

/** The name of Traefik's IngressClass, and of its GatewayClass. */
export const traefikClass = "traefik";

/** The name of the Ingress that answers the load balancers' health checks. */
export const healthIngress = "traefik-health";

/** The prefix of ingress-nginx's annotations, which Traefik also reads with `ingress.nginxClass`. */
export const nginxAnnotationPrefix = "nginx.ingress.kubernetes.io/";

/** The `provisioner` of local-path-provisioner's StorageClasses. */
export const localPathProvisioner = "rancher.io/local-path";

/** The default image of Traefik, the ingress controller of `ingress`. */
export const traefikImage = "docker.io/library/traefik:v3.7.23";

/** The image of local-path-provisioner, which makes the volumes of `localStorage`. */
export const localPathImage = "docker.io/rancher/local-path-provisioner:v0.0.37";

/** The image of the pods in which local-path-provisioner creates and deletes a volume's directory, with `sh`, `mkdir` and `rm`. */
export const localPathHelperImage = "docker.io/library/busybox:1.37.0";
