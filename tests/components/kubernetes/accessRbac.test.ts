import { loadAll } from "js-yaml";

import { accessRbac, joinGroup, joinRbac } from "../../../components/render/keys/accessRbac";
import { testGoldens } from "../../support/golden";

testGoldens("accessRbac", { "rbac.yaml": joinRbac });

it("gives the join group only the permissions that a join needs", () => {
  const bindings = loadAll(joinRbac()) as {
    kind: string;
    metadata: { name: string; namespace?: string };
    roleRef: { kind: string; name: string };
    subjects: unknown;
  }[];
  expect(
    bindings.map(({ kind, metadata, roleRef }) => [
      kind,
      metadata.namespace,
      roleRef.kind,
      roleRef.name,
    ]),
  ).toEqual([
    ["RoleBinding", "kube-system", "Role", "kubeadm:nodes-kubeadm-config"],
    ["RoleBinding", "kube-system", "Role", "kubeadm:kubelet-config"],
    ["RoleBinding", "kube-system", "Role", "kube-proxy"],
    ["ClusterRoleBinding", undefined, "ClusterRole", "kubeadm:get-nodes"],
    ["ClusterRoleBinding", undefined, "ClusterRole", "system:node-bootstrapper"],
    [
      "ClusterRoleBinding",
      undefined,
      "ClusterRole",
      "system:certificates.k8s.io:certificatesigningrequests:nodeclient",
    ],
  ]);
  const group = { kind: "Group", name: joinGroup(1), apiGroup: "rbac.authorization.k8s.io" };
  for (const { subjects } of bindings) expect(subjects).toEqual([group]);
  expect(new Set(bindings.map(({ metadata }) => metadata.name)).size).toBe(bindings.length);
});

it("revokes by giving the same bindings the next group, and never binds the first join credential again", () => {
  const groups = (text: string) =>
    Object.fromEntries(
      (loadAll(text) as any[]).map(({ metadata, subjects }) => [metadata.name, subjects[0].name]),
    );
  expect(groups(accessRbac(1))).toEqual({ "kubeadm-ha:admins": "kubeadm-ha:admins:1" });
  expect(groups(accessRbac(2))).toEqual({
    "kubeadm-ha:admins": "kubeadm-ha:admins:2",
    ...Object.fromEntries(
      Object.keys(groups(joinRbac())).map((name) => [name, "kubeadm-ha:joiners:2"]),
    ),
  });
});
