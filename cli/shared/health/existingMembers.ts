// For `kubeadm-ha status` with an etcd that the user manages: finds members that accept connections but answer no read. Nothing takes such
// a member out of service, so every API server keeps sending it requests.
import { isEtcdEndpoint } from "../../../config/facts/topology";
import { factsOf } from "./cluster";
import { manualFixes } from "./diagnosis";
import type { Cause, Observations } from "./observations";

/** Returns a cause for each endpoint that accepts connections and serves no control plane node, while another endpoint does serve. */
export function stuckMembersIn({ spec, answers }: Observations): readonly Cause[] {
  const { etcd } = spec;
  if (etcd.topology !== "existing") return [];
  const reports = [...answers.keys()].flatMap(
    (name) => factsOf(answers, name).existingMembers ?? [],
  );
  const serving = new Set(reports.filter(({ serves }) => serves).map(({ url }) => url));
  // If no endpoint serves, etcd as a whole is down, and no single member is to blame.
  if (serving.size === 0) return [];
  return etcd.endpoints
    .filter((url) => !serving.has(url) && reports.some((report) => report.url === url))
    .map((url) => {
      // The member may run on one of the stack's nodes. Then the cause has that node's name.
      const node = [...spec.controlPlanes, ...spec.workers].find((host) =>
        isEtcdEndpoint(host, { ...etcd, endpoints: [url] }),
      );
      return {
        host: node?.name ?? new URL(url).hostname,
        part: "etcd",
        code: "existing-member",
        text: `the member of your etcd at ${url} accepts connections, but answers no read`,
        error: null,
        fix: manualFixes["existing-member"],
        command: null,
      };
    });
}
