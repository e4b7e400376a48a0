import { downloadsOf } from "../../../cli/shared/downloads/downloads";
import { specOf } from "../../support/spec";
import { withPools } from "../../support/stackFile";

it("a held pool adds its kubelet and its sandbox image, each once", () => {
  const of = (...versions: string[]) => {
    const pools = versions.map((kubeletVersion, i) => ({ name: `p${i}`, kubeletVersion }));
    const entries = pools.map(({ name }) => ({ pool: name }));
    const { packages, images } = downloadsOf(specOf(withPools(pools, entries)));
    return [
      ...packages.map(({ name, version }) => `${name} ${version}`),
      ...images.map(({ source }) => source),
    ];
  };
  const usual = of("1.37.2");
  const all = of("1.35.4", "1.35.4", "1.36.7");
  expect(all.filter((one) => !usual.includes(one))).toEqual([
    "kubelet 1.35.4",
    "kubelet 1.36.7",
    "registry.k8s.io/pause:3.10.1",
  ]);
  expect(all).toHaveLength(usual.length + 3);
});
