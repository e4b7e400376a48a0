import { readFileSync } from "node:fs";
import path from "node:path";

import { distributionsContainerd, lowestContainerdFor } from "../../../config/facts/containerd";
import { root } from "../../support/stackFiles";

it("Kubernetes needs containerd 2 from 1.39 on", () => {
  expect(["1.38.9", "1.39.0"].map(lowestContainerdFor)).toEqual([undefined, "2.0"]);
});

it("init and the hosts know the same versions of the distributions' containerd", () => {
  const script = readFileSync(path.join(root, "components/scripts/os/debian.sh"), "utf8");
  const body = /^distributions_containerd\(\) \{[^]*?^\}/m.exec(script)?.[0] ?? "";
  const cases = [...body.matchAll(/"(.+)"\) printf (\S+)/g)].map(([, ...pair]) => pair);
  expect(cases).toEqual([...distributionsContainerd]);
});
