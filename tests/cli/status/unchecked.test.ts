import type { HostFacts } from "../../../cli/shared/health/facts";
import { ObservedCluster } from "../../support/observedCluster";
import { stackFile } from "../../support/stackFile";

const file = stackFile();
const without = (fact: keyof HostFacts): HostFacts => ({ [fact]: undefined });
const unchecked = (cluster: ObservedCluster): readonly string[] => cluster.status().unchecked;

it("names the readings of hosts that are missing, which would look like no problem", () => {
  const cluster = new ObservedCluster(file);
  expect(unchecked(cluster)).toEqual([]);
  cluster.changeLoadBalancer("lb1", { down: null });
  cluster.change("cp1", without("certificatesExpire"));
  cluster.read(() => without("newestBackup"));
  expect(unchecked(cluster)).toEqual(["HAProxy's servers", "certificates", "backups"]);
});
