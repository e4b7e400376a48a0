import { adviceFor, personOf } from "../../../cli/commands/kubeconfig/person";

it("without options it is the administrator, and a person gets a day", () => {
  expect(personOf({})).toBeUndefined();
  expect(personOf({ user: "alice@example.com", group: ["a", "b", "a"] })).toEqual({
    user: "alice@example.com",
    groups: ["a", "b"],
    seconds: 86_400,
  });
});

it.each([
  [{ group: ["developers"] }, "add --user"],
  [{ ttl: "1h" }, "add --user"],
  [{ user: "a", group: ["developers", "system:masters"] }, "belongs to the cluster itself"],
  [{ user: "a", group: ["kubeadm:cluster-admins"] }, "belongs to the cluster itself"],
  [{ user: "a", group: ["kubeadm-ha:joiners"] }, "belongs to the cluster itself"],
  [{ user: "system:node:w1" }, "belongs to the cluster itself"],
  [{ user: "kubernetes-admin" }, "belongs to the cluster itself"],
  [{ user: "kube-apiserver-kubelet-client" }, "belongs to the cluster itself"],
  [{ user: "a", group: ["developers,system:masters"] }, "without commas"],
  [{ user: "a", group: ['"system:masters"'] }, "without commas"],
  [{ user: "a", group: [" system:masters"] }, "spaces at its ends"],
  [{ user: "a\nb" }, "control characters"],
  [{ user: "" }, "1 to 64 characters"],
  [{ user: "a", ttl: "8" }, "--ttl 8: write"],
  [{ user: "a", ttl: "0h" }, "from 1m to 365d"],
  [{ user: "a", ttl: "366d" }, "from 1m to 365d"],
])("refuses %j", (options, message) => {
  expect(() => personOf(options)).toThrow(message);
});

it("says that it cannot be revoked, and which binding gives it rights", () => {
  const end = new Date("2027-01-02T03:04:05Z");
  const advice = (groups: string[]) => adviceFor({ user: "Al O'Neil", groups, seconds: 60 }, end);
  expect(advice([])).toContain("valid until 2027-01-02T03:04:05Z, and cannot be revoked");
  expect(advice([])).toContain(`al-o-neil-view --clusterrole=view --user='Al O'\\''Neil'\n`);
  expect(advice(["ops"]).match(/kubectl .*/g)).toEqual([
    "kubectl create rolebinding ops-view --clusterrole=view --group=ops --namespace=default",
    "kubectl create clusterrolebinding ops-view --clusterrole=view --group=ops",
  ]);
});
