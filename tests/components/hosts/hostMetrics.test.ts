import { readFileSync } from "node:fs";
import { basename, join } from "node:path";

import {
  exporterUnit,
  metricsRules,
  metricsRulesFile,
  metricsTable,
  ownMetricsDirectory,
} from "../../../components/render/hosts/hostMetrics";
import { testGoldens } from "../../support/golden";

const readers = ["10.244.0.0/16", "192.168.1.21", "192.168.1.22", "192.168.1.0/24"];

testGoldens("hostMetrics", {
  "control-plane.nft": () => metricsRules([9110, 10249, 2381, 8405], readers),
  "control-plane.service": () =>
    exporterUnit({
      address: "192.168.1.21",
      services: ["nginx", "keepalived"],
    }),
  "worker.service": () => exporterUnit({ address: "192.168.1.101", services: [] }),
});

it("the scripts on hosts use the same table, file and folder", () => {
  const file = join(__dirname, "../../../components/scripts/host/monitoring.sh");
  const script = readFileSync(file, "utf8");
  expect(script).toContain(`METRICS_RULES_FILE=${metricsRulesFile}\n`);
  expect(script).toContain(`OWN_METRICS=${ownMetricsDirectory}\n`);
  // unload_table takes the name of the table from that of the file.
  expect(metricsTable).toBe(`inet ${basename(metricsRulesFile, ".nft")}`);
});
