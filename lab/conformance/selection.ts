/** The tests in question, as a label filter of Ginkgo: sig-network's conformance tests and its tests of dual stack. */
export const labelFilter = "sig-network && (Conformance || Feature: containsAny IPv6DualStack)";

/** The two groups of {@link labelFilter}, by their labels. */
const groups = { Conformance: "conformance", "Feature:IPv6DualStack": "dual stack" } as const;

/** The name of a group of tests. */
export type Group = (typeof groups)[keyof typeof groups];

/** The group of a test with these labels; undefined if {@link labelFilter} does not select the test. */
export function groupOf(labels: readonly string[]): Group | undefined {
  if (!labels.includes("sig-network")) return undefined;
  return Object.entries(groups).find(([label]) => labels.includes(label))?.[1];
}

/**
 * The tests in question that the lab never runs: a part of the name, and the reason. For a new release of Kubernetes, read its new
 * tests, and add those that need another image or turn to an address outside the lab.
 */
export const leftOut: readonly { readonly name: string; readonly reason: string }[] = [
  {
    name: "DNS should support configurable pod DNS nameservers",
    reason: "It gives a pod the name server 1.1.1.1, which is outside the lab.",
  },
  {
    name: "[Feature:SCTPConnectivity]",
    reason: "It needs SCTP in the kernel, which the hosts share with the lab's machine.",
  },
];
