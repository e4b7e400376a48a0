import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { ensureObjectStore } from "../../../../lab/build/artefacts";
import { lines } from "../../../../lab/output";
import { freePort } from "../../../support/apiServer";
import type { Variables } from "../../../support/pipelineJobs";
import { eventually } from "../eventually";

/** Pulumi's backend in the lab's object store, on the loopback address. */
export class Backend {
  private readonly folder = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-backend-"));
  private readonly servers: ChildProcess[] = [];

  /**
   * Starts a server with one key. All servers have the same bucket, so a read-only one stands for a key that may only read.
   *
   * @returns the variables with which Pulumi uses it.
   */
  async serve(key: "reader" | "writer"): Promise<Variables> {
    mkdirSync(path.join(this.folder, "state"), { recursive: true });
    const address = `127.0.0.1:${await freePort()}`;
    const secret = crypto.randomUUID();
    const args = ["--port", address, ...(key === "reader" ? ["--readonly"] : [])];
    this.servers.push(
      spawn(await ensureObjectStore(lines()), [...args, "posix", this.folder], {
        env: { ROOT_ACCESS_KEY: key, ROOT_SECRET_KEY: secret },
        stdio: "ignore",
      }),
    );
    await eventually(60, async () => (await fetch(`http://${address}/`)).text());
    return {
      PULUMI_BACKEND_URL: `s3://state?region=us-east-1&endpoint=http://${address}&use_path_style=true`,
      AWS_ACCESS_KEY_ID: key,
      AWS_SECRET_ACCESS_KEY: secret,
    };
  }

  /** Ends the servers, and deletes the state. */
  async remove(): Promise<void> {
    const running = this.servers.filter(({ exitCode }) => exitCode === null);
    await Promise.all(running.map((one) => (one.kill("SIGKILL"), once(one, "exit"))));
    rmSync(this.folder, { recursive: true });
  }
}
