import { ensureObjectStore } from "../../../../lab/build/artefacts";
import { containerName } from "../../../../lab/hosts/containers";
import { podman } from "../../../../lab/hosts/podman";
import { lines } from "../../../../lab/output";
import { attempt } from "../../../../lab/process";
import { productCommand } from "../../../../lab/pulumi";
import { eventually } from "../eventually";
import type { Edit } from "../suite/stackFile";
import type { Suite } from "../suite/suite";

const unit = "kha-object-store";
const port = 7070;

/** The store's folder on its host. Each folder in it is a bucket. */
export const storeFolder = `/var/lib/${unit}`;

/** The keys with which clients log in to the store. */
export const storeKeys = { AWS_ACCESS_KEY_ID: "test-id", AWS_SECRET_ACCESS_KEY: "test-secret" };

/** An S3-compatible store on a host of the lab. */
export interface ObjectStore {
  /**
   * Writes the suite's stack file with the store as the backup repository.
   *
   * @param edit a further edit. Default: none.
   
   */
  writeStackFile(edit?: Edit): Promise<void>;
  stop(): Promise<unknown>;
  start(): Promise<unknown>;
}

/** Installs and starts the store. @param on a host that stays. */
export async function objectStore(suite: Suite, on: string): Promise<ObjectStore> {
  const program = await ensureObjectStore(lines());
  await podman(["cp", program, `${containerName(suite.lab.stack, on)}:/usr/local/bin/versitygw`]);
  const start = async (): Promise<void> => {
    const env = `-E ROOT_ACCESS_KEY=${storeKeys.AWS_ACCESS_KEY_ID} -E ROOT_SECRET_KEY=${storeKeys.AWS_SECRET_ACCESS_KEY}`;
    await suite.outputOf(
      on,
      `mkdir -p ${storeFolder} && systemd-run --quiet --collect --unit=${unit} ${env} versitygw --port :${port} posix ${storeFolder}`,
    );
    await eventually(20, () => suite.outputOf(on, `: </dev/tcp/127.0.0.1/${port}`));
  };
  await start();
  return {
    async writeStackFile(edit = () => undefined) {
      const repository = `s3:http://${suite.addressOf(on)}:${port}/etcd`;
      suite.writeStackFile((stack) => {
        stack.config["kubeadm-ha:backup"] = { repository };
        edit(stack);
      });
      await setCredentials(suite);
    },
    stop: () => suite.outputOf(on, `systemctl stop ${unit}`),
    start,
  };
}

/** Sets the stack's secret with the repository's password and keys. It is in the stack file, so it must be set after each edit. */
async function setCredentials(suite: Suite): Promise<void> {
  const text = Object.entries({ RESTIC_PASSWORD: "test-password", ...storeKeys })
    .map(([name, value]) => `${name}=${value}\n`)
    .join("");
  const { program, args, options } = await productCommand(suite.lab, "set-secret", [
    "backupCredentials",
  ]);
  const set = await attempt(program, args, { ...options, input: text });
  if (set.code !== 0) throw new Error(set.tail);
}
