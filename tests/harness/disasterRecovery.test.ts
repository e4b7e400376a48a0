import { readFileSync } from "node:fs";
import path from "node:path";

import { checkout } from "../../lab/lab";
import { scenarios } from "../runner/scenarios";
import { shellBlocks } from "../e2e/support/runbooks/shellBlocks";

const pages = ["operate/backups.md", "repair/disaster-recovery.md"];

/** The commands of these pages, and the scenario that runs each of them. */
const tested: readonly (readonly [command: RegExp, scenario: string])[] = [
  [/^npx kubeadm-ha backup (list )?--stack prod$/, "stacked/lostControlPlanes"],
  [/^npx kubeadm-ha backup rehearse --stack prod$/, "guards/secondRestore"],
  [/^npx kubeadm-ha restore \S+\.db --stack prod$/, "manual/tasks"],
  [/^npx kubeadm-ha restore --stack prod$/, "halfWorking/machines"],
  [/^pulumi up$/, "faults/restore"],
  [/^npx kubeadm-ha adopt --stack prod$/, "adoption/lostState"],
  [/^pulumi stack init prod$/, "manual/tasks"],
  [/^pulumi stack export --file \S+$/, "manual/tasks"],
  [/^(ls -t|cp) ~\/\.pulumi\/history\//, "manual/tasks"],
  [/^pulumi stack --stack prod$/, "manual/tasks"],
  [/^pulumi stack import --file state.json$/, "faults/oldState"],
  [/^npx kubeadm-ha set-secret backupCredentials < backup.env$/, "stacked/lostControlPlanes"],
  [/^restic dump latest \/NAME-\S+ --path \/NAME-\S+ > \S+$/, "stacked/lostControlPlanes"],
];

/** Commands that only prepare those. */
const untested = [/^export RESTIC_REPOSITORY=/, /^restic snapshots --tag stack$/];

it("a scenario runs every command of the pages about backups and recovery", () => {
  const text = pages
    .map((page) => readFileSync(path.join(checkout, "docs", page), "utf8"))
    .join("\n");
  const commands = shellBlocks(text).flatMap((block) => block.commands);
  const known = [...tested.map(([command]) => command), ...untested];
  expect(commands.filter((command) => !known.some((one) => one.test(command)))).toEqual([]);
  expect(known.filter((one) => !commands.some((command) => one.test(command)))).toEqual([]);
  const names = scenarios.map(({ scenario }) => scenario);
  for (const [, scenario] of tested) expect(names).toContain(scenario);
});
