// A difference in these goldens changes objects in every cluster that has the add-on.
import { dump, loadAll } from "js-yaml";

import { allAddonsOf } from "../../../config/addons/allAddons";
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
  "local-storage.yaml": () => objectsOf({ localStorage: {} }),
});
