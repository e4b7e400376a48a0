import { task } from "./tasks";

const page = "start/adopting.md";

/** The sections of the page about conversions, which `adoption/archives` and `adoption/converted` follow. */
export const conversions = {
  archives: task(page, "Convert the cluster", {
    commands: { plan: /kubeadm-ha convert .*--dry-run/, convert: /kubeadm-ha convert / },
  }),
  kubespray: task(page, "A cluster of kubespray", {
    commands: {
      plan: /kubeadm-ha convert .*--dry-run/,
      convert: /kubeadm-ha convert /,
      adopt: /kubeadm-ha adopt /,
    },
  }),
  keys: task(page, "Keys in another folder", {
    commands: { pods: /^kubectl get pods/, files: /^sudo grep / },
  }),
  proxy: task(page, "A proxy on localhost", {
    commands: { clients: /^sudo ss /, plugins: /^sudo grep / },
  }),
} as const;

/** What follows the host in one of these commands. */
export function flagsOf(command: string): string[] {
  return command.split(" ").slice(4);
}
