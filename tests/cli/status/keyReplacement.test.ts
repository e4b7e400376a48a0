import { keyReplacementLines, keyReplacementOf } from "../../../cli/shared/health/keyReplacement";

const lines = (phase: string, ended: string, keys: string[], pods: string[] = []) =>
  keyReplacementLines(
    keyReplacementOf({ keys: { replace: { phase } } } as any, { phase: ended, keys, pods } as any)!,
  ).filter(Boolean);

it("names the pods and what to do before the next phase", () => {
  expect(lines("trust", "trust", ["ca", "sa"], ["shop/web-1"])).toEqual([
    "the phase trust has ended for ca and sa",
    "may still depend on an old key: shop/web-1",
    "next: hand out new kubeconfigs and restart these pods with `kubeadm-ha restart-pods`, then run `pulumi up` with the phase switch",
  ]);
});

it.each([
  ["switch", "trust", "next: run `pulumi up`"],
  ["switch", "switch", "next: run `pulumi up` with the phase drop"],
  ["drop", "drop", "next: run `kubeadm-ha backup`, and remove keys.replace from the stack file"],
])("with the phase %s in the stack file and %s in the cluster: %s", (phase, ended, next) => {
  expect(lines(phase, ended, ["etcd/ca"]).at(-1)).toBe(next);
});
