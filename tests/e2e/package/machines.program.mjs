// A user's program that creates machines and their cluster. Its "provider" hands out the lab's hosts that plan.json names: a machine's
// address is only known when it has been created, and its deletion switches it off.
import { readFileSync } from "node:fs";

import command from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { HighlyAvailableCluster } from "kubeadm-ha";

const { settings, keyFile, controlPlanes, workers } = JSON.parse(readFileSync("plan.json", "utf8"));
const privateKey = pulumi.secret(readFileSync(keyFile, "utf8"));

function machine([name, host]) {
  const created = new command.remote.Command(
    `machine-${name}`,
    {
      connection: { host, user: "admin", privateKey },
      create: "echo $SSH_CONNECTION | cut -d ' ' -f 3; cat /etc/machine-id",
      delete:
        "sudo systemd-run --on-active=1 --timer-property=AccuracySec=1ms systemctl poweroff; sleep 0.5",
      addPreviousOutputInEnv: false,
      triggers: [host],
    },
    { deleteBeforeReplace: true },
  );
  const line = (i) => created.stdout.apply((text) => text.split("\n")[i]);
  return { name, address: line(0), machineId: line(1) };
}

const cluster = new HighlyAvailableCluster("prod", {
  ...settings,
  ssh: { user: "admin", trustOnFirstUse: true },
  sshPrivateKey: privateKey,
  controlPlanes: Object.entries(controlPlanes)
    .map(machine)
    .map((one) => ({ ...one, schedulable: true })),
  workers: Object.entries(workers).map(machine),
});

// It fails unless the cluster works when it runs.
new command.remote.Command(
  "application",
  {
    connection: { host: controlPlanes.cp1, user: "admin", privateKey },
    create: "kubectl wait --for=condition=Ready --timeout=0 nodes --all",
  },
  { dependsOn: [cluster], ignoreChanges: ["connection"] },
);

export const { endpoint, nodes } = cluster;
