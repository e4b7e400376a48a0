import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import os from "node:os";
import path from "node:path";

import { checkout, openLab } from "../../../lab/lab";
import { attempt } from "../../../lab/process";
import { encryptionSalt, productCommand, pulumi } from "../../../lab/pulumi";
import { dropState } from "../../../lab/state";
import { sshKey } from "../../support/sshKey";

/** A stack without hosts. The program only sees the text of the file that Pulumi reads by default. */
const stack = "e2e-validate";
const file = path.join(checkout, `Pulumi.${stack}.yaml`);
const home = mkdtempSync(path.join(os.tmpdir(), "kubeadm-ha-validate-"));
const env = { HOME: home };

afterAll(() => {
  rmSync(home, { recursive: true });
  rmSync(file, { force: true });
  dropState(openLab(stack));
});

const start = `encryptionsalt: ${encryptionSalt}
x-worker: &worker { labels: { rack: a1 } }
config:
  ssh: { user: admin, port: 026, trustOnFirstUse: true }
  kubeadm-ha:loadBalancer: { kind: existing, endpoint: 192.168.1.9 }
  controlPlanes: [{ name: cp1, address: 192.168.1.11 }]
`;

/** Runs both on a stack file with an encrypted SSH key. @returns their exit statuses, and the lines that only `validate` has. */
async function compare(more: string): Promise<{ codes: number[]; said: string; extra: string[] }> {
  writeFileSync(file, start);
  const lab = openLab(stack, file);
  const set = await pulumi(lab, ["config", "set", "--secret", "sshPrivateKey", "--", sshKey]);
  expect(set.code).toBe(0);
  const [secure] = /secure: \S+/.exec(readFileSync(file, "utf8")) ?? [];
  writeFileSync(file, `${start}  sshPrivateKey:\n    ${secure}\n${more}`);
  const preview = await pulumi(lab, ["preview", "--non-interactive", "--color", "never"], { env });
  const { program, args, options } = await productCommand(lab, "validate", []);
  const own = await attempt(program, args, { ...options, env: { ...options.env, ...env } });
  const lines = own.stderr.replace(file, path.basename(file)).split("\n");
  const printed = preview.stdout + preview.stderr;
  const extra = lines.filter((line) => !printed.includes(line.trim()));
  return { codes: [Math.min(preview.code, 1), own.code], said: own.stderr, extra };
}

it("validate accepts what a preview accepts, with its warnings", async () => {
  const more = `  kubernetes: { version: 1.37.2, rollout: { drainSeconds: 1_000 } }
  workers: [{ <<: *worker, name: w1, address: 192.168.1.21 }]
  backup:
notes: none
`;
  expect(await compare(more)).toEqual({
    codes: [0, 0],
    said: expect.stringContaining("warning: Pulumi ignores the key notes"),
    extra: [],
  });
});

it("validate refuses what a preview refuses, with its messages", async () => {
  const more = `  kubernetes: { version: 1.30 }
  workers: [{ name: 010, address: 192.168.1.21, labels: { since: 2027-03-01 }, gone: yes }]
  backupCredentials: plain
  backup:repository: /srv
protect: true
`;
  expect(await compare(more)).toEqual({
    codes: [1, 1],
    said: expect.stringMatching(/has \d problems/),
    extra: [],
  });
});
