import { readFileSync } from "node:fs";
import path from "node:path";

import { checkout } from "../../../../lab/lab";
import { partsOf, type Wanted } from "./section";

/** Reads a section of a page in docs/ when it is called. */
export function task<Command extends string = never, Text extends string = never>(
  page: string,
  heading: string,
  wanted: Wanted<Command, Text>,
): () => Readonly<Record<Command | Text, string>> {
  return () => {
    try {
      return partsOf(readFileSync(path.join(checkout, "docs", page), "utf8"), heading, wanted);
    } catch (error) {
      throw new Error(
        `docs/${page}, "${heading}": ${(error as Error).message}\n` +
          "  fix: correct the page, or change tests/e2e/support/manual/tasks.ts and the scenario that uses this task",
      );
    }
  };
}

const up = /^pulumi up\b/;
const status = /kubeadm-ha status\b/;
const passphrase = / read -rs PULUMI_CONFIG_PASSPHRASE;/;
const settings = /^config:\n/;

/**
 * The tasks of the manual that scenarios follow: `commands/release` follows `adopt`, `manual/team` those of teams.md and certificates.md,
 * the scenarios of rollbacks those of rollback.md, `applications/first` and `ingress/traffic` those about the ingress, and `manual/tasks` all others.
 * tests/docs/tasks.test.ts reads each of them without a cluster.
 */
export const tasks = {
  install: task("start/getting-started.md", "Install", {
    commands: {
      folder: /^mkdir /,
      init: /^npm init/,
      install: /^npm install /,
      forbid: /^export npm_config_yes=/,
      help: /--help/,
    },
    // The scenarios share one tarball.
    notRun: [/npm pack/],
  }),
  create: task("start/getting-started.md", "Create a cluster", {
    // The first three are also the README's, which `journey/installed` runs.
    commands: {
      init: /kubeadm-ha init /,
      passphrase,
      up,
      status,
      kubeconfig: /kubeadm-ha kubeconfig/,
      nodes: /^kubectl /,
    },
  }),
  publish: task("start/first-application.md", "Publish an application", {
    commands: {
      up,
      apply: /^kubectl apply/,
      pods: /^kubectl rollout/,
      job: /^kubectl wait/,
      curl: /^curl /,
    },
    texts: { settings, manifest: /^apiVersion: / },
  }),
  trustedCertificate: task("start/first-application.md", "Get a certificate that browsers trust", {
    commands: {
      up,
      request: /^kubectl patch ingress/,
      wait: /^kubectl wait/,
      ready: /^kubectl wait/,
      curl: /^curl /,
    },
    texts: { settings },
  }),
  accessLogs: task("configure/ingress.md", "Your own settings for Traefik", {
    commands: { up, logs: /^kubectl .* logs / },
    texts: { settings },
  }),
  defaultCertificate: task("start/first-application.md", "Certificates", {
    commands: { secret: /create secret tls/ },
    texts: { settings },
  }),
  gateway: task("start/first-application.md", "The Gateway API", {
    texts: { settings, manifest: /^apiVersion: / },
  }),
  conventions: task("reference/project.md", "The examples in this manual", {
    commands: { inventory: /^pulumi stack output / },
    texts: { select: /^pulumi stack select / },
  }),
  changeSetting: task("operate/changing-settings.md", "Change a setting", {
    commands: {
      validate: /kubeadm-ha validate/,
      plan: /kubeadm-ha plan/,
      up,
      status,
      validateInCi: /kubeadm-ha validate/,
    },
    texts: { settings, valid: / is valid/, mistake: /^error: /, planned: /^This run will\n/ },
  }),
  readPlan: task("operate/changing-settings.md", "Read the plan of an edit", {
    commands: { plan: /kubeadm-ha plan/ },
    texts: { gentle: /^restart none/ },
  }),
  makeBackup: task("operate/backups.md", "Make a backup", {
    commands: { backup: /kubeadm-ha backup/ },
  }),
  testBackup: task("operate/backups.md", "Test a backup", {
    commands: { rehearse: /kubeadm-ha backup/ },
    texts: { restorable: /can be restored/ },
  }),
  goBack: task("repair/disaster-recovery.md", "Go back to a snapshot", {
    commands: { list: /kubeadm-ha backup/, restore: /kubeadm-ha restore/ },
  }),
  rollBack: task("operate/rollback.md", "Roll back a minor version", {
    commands: { plan: /kubeadm-ha plan/, up, status },
    texts: { settings },
  }),
  rollBackWithoutApi: task("operate/rollback.md", "When the control plane is broken", {
    commands: { list: /kubeadm-ha backup/, plan: /kubeadm-ha plan/, up, status },
    texts: { settings },
  }),
  importState: task("repair/disaster-recovery.md", "Pulumi's state is lost", {
    commands: { create: /^pulumi stack init /, import: /^pulumi stack import /, up },
    // They need a backup repository.
    notRun: [/^export RESTIC_/, /^restic /],
    texts: { folder: /^backups\//, file: /^[\w-]+\.json$/ },
  }),
  saveState: task("operate/backups.md", "Save the state", {
    commands: { export: /^pulumi stack export / },
  }),
  stateFromHistory: task("repair/disaster-recovery.md", "Without an export", {
    commands: { list: /^ls /, copy: /^cp .*NUMBER/, check: /^pulumi stack / },
  }),
  checkCluster: task("operate/operations.md", "Is the cluster healthy?", {
    commands: { status, probe: status },
    texts: { passed: /^passed on / },
  }),
  maintain: task("operate/maintenance.md", "Patch the hosts each month", {
    commands: { before: status, maintain: /kubeadm-ha maintenance/, after: status },
    texts: { lastLine: /^the probe / },
  }),
  findDrift: task("repair/damaged-nodes.md", "Find and repair drift", {
    commands: { drift: /kubeadm-ha drift/ },
  }),
  etcdMembers: task("operate/etcd.md", "The members", {
    commands: { members: /kubeadm-ha etcd/, defragment: /kubeadm-ha etcd/ },
  }),
  etcdctl: task("operate/etcd.md", "Run etcdctl", {
    commands: { member: /^member=/, define: /^etcdctl\(\)/, try: /^etcdctl / },
  }),
  countObjects: task("operate/etcd.md", "No space left", {
    commands: { count: /^etcdctl / },
    // Here it is for a full etcd.
    notRun: [/kubeadm-ha etcd defragment/],
  }),
  checkCertificates: task("operate/certificates.md", "Check and renew certificates", {
    commands: { expiration: /^ssh cp1 / },
    // The cluster has no external etcd, and no certificate is due.
    notRun: [/^ssh etcd1 /, up],
  }),
  personalKubeconfig: task("operate/certificates.md", "A kubeconfig for a person", {
    commands: {
      issue: /kubeadm-ha kubeconfig/,
      bind: /^kubectl create /,
      try: /^kubectl --kubeconfig /,
    },
    texts: { wrote: /^wrote / },
  }),
  preparePipeline: task("operate/teams.md", "Prepare the project", {
    commands: {
      key: /^npx kubeadm-ha set-secret /,
      folder: /^mkdir /,
      script: /cluster\.sh/,
    },
  }),
  gitHubActions: task("operate/teams.md", "GitHub Actions", {
    commands: { folder: /^mkdir /, workflow: /github\.yaml/ },
  }),
  gitLabCi: task("operate/teams.md", "GitLab CI", { commands: { workflow: /gitlab\.yaml/ } }),
  trustProvider: task(
    "operate/certificates.md",
    "Trust the provider, and give a group its rights",
    {
      commands: { plan: /kubeadm-ha plan/, up },
      texts: { settings },
    },
  ),
  oidcKubeconfig: task("operate/certificates.md", "A kubeconfig without a secret", {
    commands: {
      ca: /^kubectl get /,
      cluster: / set-cluster /,
      user: / set-credentials /,
      context: / set-context /,
      use: / use-context /,
      whoami: / auth whoami/,
      rights: / auth can-i --list/,
    },
  }),
  adopt: task("start/adopting.md", "Adopt the cluster", {
    commands: {
      adopt: /kubeadm-ha adopt /,
      passphrase,
      preview: /^pulumi preview/,
      takeOver: up,
      status,
      upWithoutAdopt: up,
      backup: /kubeadm-ha backup/,
    },
    texts: { wrote: /^Wrote / },
  }),
} as const;
