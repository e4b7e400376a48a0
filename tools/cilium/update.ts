// Renders Cilium's chart into components/network/ciliumChart.json: `npm run cilium:update`. It needs Go and micromamba.
import { writeFileSync } from "node:fs";
import path from "node:path";

import { Chart } from "./chart";

const file = path.join(__dirname, "..", "..", "components", "network", "ciliumChart.json");
const chart = new Chart();
try {
  writeFileSync(file, `${JSON.stringify(chart.rendered(), null, 2)}\n`);
} finally {
  chart.remove();
}
