import type { Edit } from "../suite/stackFile";
import { suite } from "../suite/suites";
import { canaryWord } from "./canary";
import { joinKey, keySearch } from "./keySearch";

/** A stack with one host of each role, and so with every kind of key. */
export const small = suite("specialExternal");
export const hosts = ["lb1", "etcd1", "cp1", "w1"];

/** Reduces the committed stack file with external etcd to one host of each role. */
export const oneOfEach: Edit = ({ config }) => {
  const balancer = config["kubeadm-ha:loadBalancer"];
  balancer.hosts?.splice(1);
  delete balancer["virtualIp"];
  const etcd = config["kubeadm-ha:etcd"];
  etcd.hosts?.splice(1);
  etcd["allowSingle"] = true;
  config["kubeadm-ha:controlPlanes"].splice(1);
};

/** The same with the canary's word as a label, which is public. */
export const withCanary: Edit = (stack) => {
  oneOfEach(stack);
  Object.assign(stack.config["kubeadm-ha:workers"][0] ?? {}, {
    labels: { "example.com/canary": canaryWord },
  });
};

/** Removes the label. */
export const withoutLabels: Edit = ({ config }) => {
  for (const worker of config["kubeadm-ha:workers"]) delete worker["labels"];
};

/** Marks all hosts with keys as reinstalled, so that their certificates are installed again. */
export const reinstalled: Edit = ({ config }) => {
  config["kubeadm-ha:restore"] = { reason: "all machines are new" };
  const etcd = config["kubeadm-ha:etcd"].hosts ?? [];
  const all = [...etcd, ...config["kubeadm-ha:controlPlanes"], ...config["kubeadm-ha:workers"]];
  for (const host of all) host["generation"] = 2;
};

export const { learn, look, holders } = keySearch(small, hosts);

/** All keys that the stack creates. */
export const stackKeys = [
  ...["ca", "front-proxy-ca", "etcd-ca", "service-account", "encryption-key"],
  ...["administrator", "kubeconfig-1", joinKey, "kubeadm-certificates"],
  ...["etcd-etcd1-server", "etcd-etcd1-peer", "etcd-api-server-client", "etcd-client"],
];

/** Whether the login user may run a command as root on the worker. Standard input is a script that does nothing. */
export async function maySudo(command: string): Promise<boolean> {
  const asked = `su admin -c ${JSON.stringify(`sudo -n ${command}`)}`;
  return (await small.onHost("w1", asked, { input: "exit 0\n" })).code === 0;
}
