import type { Interruption } from "./interruption";

/** A moment during the creation of a cluster. `when` is used in titles: `while $when`. */
export type Moment = Interruption & { readonly when: string };

/**
 * Moments of every creation, with stacked and external etcd, in their order. Each is in a step that has not begun at the moment
 * before.
 */
export const moments: {
  readonly packages: (host: string) => Moment;
  readonly init: Moment;

  readonly controlPlaneJoins: Moment;

  readonly verification: Moment;
} = {
  packages: (host) => ({
    when: `${host} installs packages`,
    on: host,
    line: "prepare-node: installing ",
    resource: `${host}-prepare`,
  }),
  init: {
    when: "kubeadm init runs",
    on: "cp1",
    line: "init: kubeadm init",
    before: "init: kubeadm init has ended",
    resource: "init",
  },

  controlPlaneJoins: {
    when: "cp2 joins",
    on: "cp2",
    line: "join: kubeadm join",
    before: "join: kubeadm join has ended",
    resource: "cp2-join",
  },

  verification: {
    when: "the cluster is verified",
    on: "cp1",
    line: "verify: begin",
    resource: "verify",
  },
};
