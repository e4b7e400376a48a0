import { loadAll } from "js-yaml";

import { accessRbac } from "../../../components/render/keys/accessRbac";
import { testGoldens } from "../../support/golden";

testGoldens("accessRbac", { "rbac.yaml": () => accessRbac(1) });

it("revokes by giving the same binding the next group", () => {
  expect(loadAll(accessRbac(2))).toMatchObject([
    { metadata: { name: "kubeadm-ha:admins" }, subjects: [{ name: "kubeadm-ha:admins:2" }] },
  ]);
});
