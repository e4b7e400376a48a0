import type { SpecInput } from "../../config/schema/spec";
import { plan } from "../support/product";
import type { Registration } from "../support/registrations";
import { agent, stackFile } from "../support/stackFile";
import recorded from "./urns.json";

const stackFiles: readonly (readonly [keyof typeof recorded, SpecInput])[] = [
  ["stacked", stackFile({ controlPlanes: 1, workers: 1 }, agent)],
  ["external", stackFile({ controlPlanes: 1, workers: 1, etcd: 3 }, agent)],
];

/**
 * Whether a new URN would do harm in an existing cluster: the resource is created once (keys, CAs, certificates that are never
 * replaced, the cluster's id, `hosts-ready`, the initialization), or its deletion runs something on a host (teardowns, claims).
 */
const isPermanent = ({ inputs, options }: Registration): boolean =>
  options.ignoreChanges.includes("*") || "delete" in inputs;

it.each(stackFiles)("permanent resources keep their URNs with %s etcd", async (topology, file) => {
  const { resources } = await plan(file);
  const urns = resources.filter(isPermanent).map(({ urn }) => urn);
  const missing = recorded[topology].filter((urn) => !urns.includes(urn));
  // These URNs are in the state of every user, and must never change. With another URN, Pulumi would delete the resource and create a
  // new one: the cluster would get new keys, or its hosts would be cleaned. If one is missing, restore its name, type and parents.
  expect(missing).toEqual([]);
  const added = urns.filter((urn) => !recorded[topology].includes(urn));
  if (added.length > 0) {
    throw new Error(
      `New permanent resources: their URNs can never change later. Add them to urns.json:\n${added.join("\n")}`,
    );
  }
});
