// The parts of a Kubernetes Ingress that `kubeadm-ha plan --live` checks before Traefik takes over from ingress-nginx.

/** The fields of an object's metadata that are checked. */
export interface Metadata {
  readonly namespace: string;
  readonly name: string;
  readonly annotations?: Readonly<Record<string, string>>;
}

interface Backend {
  readonly service?: { readonly name: string };
}

interface Path {
  readonly path?: string;
  readonly pathType: string;
  readonly backend: Backend;
}

/** The fields of an Ingress that are checked. */
export interface Ingress {
  readonly metadata: Metadata;
  readonly spec: {
    readonly ingressClassName?: string;
    readonly defaultBackend?: Backend;
    readonly rules?: readonly {
      readonly host?: string;
      readonly http?: { readonly paths: readonly Path[] };
    }[];
  };
}
