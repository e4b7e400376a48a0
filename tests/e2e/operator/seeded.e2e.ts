import { appendFileSync } from "node:fs";
import path from "node:path";

import { settleInhabitants } from "../support/applications/inhabitants";
import { LabSite } from "../support/operator/labSite";
import { Log } from "../support/operator/log";
import { Operator } from "../support/operator/operator";
import { balancer, stackedCluster } from "../support/suite/stackedCluster";
import type { Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";
import { startWriter } from "../support/writes/writer";

const stacked = suite("stacked");

/** The story of CI. */
const usual = { seed: "4", rounds: 4 };

const seed = process.env["KUBEADM_HA_SEED"] ?? usual.seed;
const minutes = Number(process.env["KUBEADM_HA_MINUTES"] ?? 0);
if (!/^\w+$/.test(seed)) throw new Error("KUBEADM_HA_SEED must consist of letters and digits");
if (!(minutes >= 0)) throw new Error("KUBEADM_HA_MINUTES must be a number of minutes");

const failover = process.env["KUBEADM_HA_FAILOVER"];
const withFailover: Edit = ({ config }) => {
  if (failover !== undefined) config["kubeadm-ha:failover"] = failover;
};

/** The last round and the way back to the first file come after the minutes. */
const limit = (minutes + 60) * 60_000;

function print(line: string): void {
  const text = `${new Date().toISOString().slice(11, 19)} ${line}\n`;
  process.stdout.write(text);
  appendFileSync(path.join(stacked.lab.directory, "operator.log"), text);
}

beforeAll(async () => {
  await stacked.ensureCluster(withFailover);
  await stackedCluster(stacked).healthy();
});

it(
  `with the seed ${seed}, each run is green, is refused, or has a way out`,
  async () => {
    const inhabitants = await settleInhabitants(stacked);
    // No round touches the load balancer's machine.
    const writer = await startWriter(stacked, { on: balancer });
    const folder = path.join(stacked.lab.directory, `operator-${seed}`);
    const site = new LabSite(stacked, writer, inhabitants, folder, withFailover);
    const log = new Log(seed, print);
    const end = Date.now() + minutes * 60_000;
    try {
      await new Operator(site, log).play(seed, (round) =>
        minutes > 0 ? Date.now() < end : round <= usual.rounds,
      );
      await site.tidy();
    } catch (error) {
      log.find([`the story ends here: ${error instanceof Error ? error.message : String(error)}`]);
      await writer.remove();
      await inhabitants.watcher.stop();
    }
    const story = log.end();
    if (log.findings.length > 0) throw new Error(`KUBEADM_HA_SEED=${seed} has findings:\n${story}`);
  },
  limit,
);
