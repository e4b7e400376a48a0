// A difference in these goldens changes objects in every cluster that has the add-on.
import { dump, loadAll } from "js-yaml";

import { allAddonsOf } from "../../../config/allAddons";
import { testGoldens } from "../../support/golden";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

function objectsOf(settings: object): string {
  const [addon] = allAddonsOf(specOf(stackFile({}, settings)), undefined, "applied");
  return loadAll((addon as { manifest: string }).manifest)
    .map((object) => dump(object, { lineWidth: -1 }))
    .join("---\n");
}

testGoldens("builtInAddons", {
  "ingress.yaml": () => objectsOf({ ingress: {} }),
  "ingress-gateway-api.yaml": () => objectsOf({ ingress: { gatewayApi: true } }),
  "ingress-nginx-class.yaml": () => objectsOf({ ingress: { nginxClass: "instead" } }),
  "local-storage.yaml": () => objectsOf({ localStorage: {} }),
});

it("on a control plane node, Traefik's buffers are a part of its memory, and in a pool on the disk", () => {
  const podOf = (settings: object) =>
    (loadAll(objectsOf(settings)).at(-1) as any).spec.template.spec;
  const ingress = { nginxClass: "instead" };
  expect(podOf({ ingress })).toMatchObject({
    containers: [{ env: [{ value: "675MiB" }], resources: { limits: { memory: "1Gi" } } }],
    volumes: [{}, { emptyDir: { medium: "Memory", sizeLimit: "256Mi" } }],
  });
  const inPool = podOf({ ingress: { ...ingress, pool: "edge" }, pools: [{ name: "edge" }] });
  expect(inPool.containers[0].resources.limits).toEqual({ memory: "2Gi" });
  expect(inPool.volumes[1].emptyDir).toEqual({});
});

it("Traefik gets the user's arguments in place of ours, and collects garbage below the user's limit", () => {
  const ingress = { extraArgs: { "log.Level": "INFO" }, resources: { limits: { memory: "4Gi" } } };
  const daemonSet: any = loadAll(objectsOf({ ingress })).at(-1);
  const [{ args, env, resources }] = daemonSet.spec.template.spec.containers;
  expect(args.filter((one: string) => /^--log\./i.test(one))).toEqual(["--log.Level=INFO"]);
  expect(env).toContainEqual({ name: "GOMEMLIMIT", value: "3600MiB" });
  expect(resources).toEqual({
    requests: { cpu: "100m", memory: "100Mi" },
    limits: { memory: "4Gi" },
  });
});
