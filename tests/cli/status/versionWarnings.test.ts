import { ObservedCluster } from "../../support/observedCluster";
import { stackFile } from "../../support/stackFile";

jest.unmock("../../../config/checks/versionWarnings");

it("an end of life and ipvs get a line each, and the cluster stays healthy", () => {
  const kubernetes = { version: "1.34.3", kubeProxy: { mode: "ipvs" } };
  const cluster = new ObservedCluster(stackFile({}, { kubernetes }));
  expect(cluster.status()).toMatchObject({
    state: "healthy",
    problems: [],
    warnings: [
      { fix: expect.stringContaining("upgrade") },
      { fix: expect.stringContaining("nftables") },
    ],
  });
  expect(cluster.picture()).toContain(
    "  version         Kubernetes 1.34 reached its end of life on 2026-10-27, and gets no security fixes\n" +
      "                  kube-proxy's mode ipvs is to be switched off in Kubernetes 1.40, and removed in 1.43\n",
  );
});

it("a version far from its end gets neither a line nor a field", () => {
  const cluster = new ObservedCluster(stackFile({}, { kubernetes: { version: "1.37.4" } }));
  expect(cluster.status()).not.toHaveProperty("warnings");
  expect(cluster.picture()).not.toMatch(/^ {2}version /m);
});
