import type { SetupOptions } from "../setup/options";

/** The options of `kubeadm-ha adopt`. Its help describes them. */
export interface AdoptOptions extends SetupOptions {
  readonly configFile?: string;
  readonly ssh?: readonly string[];
  readonly etcdCaKey?: string;
  readonly acceptLosses?: boolean;
}
