import { plan } from "../support/product";
import { agent, stackFile } from "../support/stackFile";

it("a worker joins after kubeadm init, and waits for no other worker", async () => {
  const cluster = await plan(stackFile({ controlPlanes: 3, workers: 2 }, agent));
  expect(cluster.waitsFor("w2-join")).toContain("init");
  expect(cluster.waitsFor("w2-join")).not.toContain("w1-join");
  expect(cluster.edges("cp3-join")).toContain("cp2-join");
});
