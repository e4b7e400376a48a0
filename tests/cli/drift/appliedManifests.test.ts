import { appliedManifests } from "../../../cli/commands/drift/appliedManifests";
import { stackState } from "../../../components/state/state";
import { assignments } from "../../../components/text/assignments";

it.each([
  [{}, undefined],
  [{ CNI_CHART: JSON.stringify({ name: "flannel", namespace: "network" }) }, "network"],
])("with %j, the pod network's objects without a namespace are in %s", (more, namespace) => {
  const stdin = assignments({ CNI_MANIFEST: "text", ...more });
  const found = appliedManifests(stackState("c", new Map([["c-addons", { create: "", stdin }]])));
  expect(found.map((one) => [one.owner, one.namespace])).toEqual([["pod-network", namespace]]);
});
