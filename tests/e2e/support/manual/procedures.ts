import { task } from "./tasks";

const up = /^pulumi up$/;
const status = /kubeadm-ha status\b/;
const backup = /kubeadm-ha backup$/;
const pods = /^kubectl get pods /;
const planned = /^from scratch, /;

/** The procedures that the scenario `manual/procedures` follows. tests/docs/tasks.test.ts reads each of them without a cluster. */
export const procedures = {
  deadNode: task("repair/replacing-hosts.md", "A StatefulSet on a dead node", {
    commands: { declare: /out-of-service w1$/, pods, end: /out-of-service --end/, status },
  }),
  powerOutage: task("repair/replacing-hosts.md", "After a power outage", {
    commands: { status, pods },
  }),
  shutdown: task("repair/replacing-hosts.md", "Shut down and start the whole cluster", {
    commands: {
      before: status,
      backup,
      workers: / w1 .*poweroff/,
      others: / cp1 .*poweroff/,
      after: status,
    },
  }),
  hostKey: task("configure/ssh.md", "A host key has changed", {
    commands: { scan: /ssh-keyscan /, print: /^echo /, fingerprint: /ssh-keygen /, up, status },
    texts: { onConsole: /^ssh-keygen -lf /, planned },
  }),
  osUpgrade: task("operate/maintenance.md", "Upgrade a host", {
    commands: {
      before: status,
      drain: /^kubectl drain /,
      drift: /kubeadm-ha drift /,
      uncordon: /^kubectl uncordon /,
      after: status,
    },
  }),
  subnet: task("operate/endpoint.md", "Move all hosts to another subnet", {
    commands: {
      before: backup,
      release: /kubelet\.conf/,
      move: up,
      finish: up,
      after: backup,
      status,
    },
    // The scenario's kubectl runs on a control plane node.
    notRun: [/^kubectl config /],
    texts: { settings: /^config:\n/, planned },
  }),
} as const;
