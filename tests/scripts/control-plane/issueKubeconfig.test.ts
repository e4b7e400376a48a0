import { Sandbox } from "../../support/sandbox";

let host: Sandbox;
beforeEach(() => {
  host = new Sandbox();
  host.write("/var/lib/kubeadm-ha/pki/ca.crt", "the CA");
  host.write("/var/lib/kubeadm-ha/pki/ca.key", "its key");
  host.stub(
    "kubeadm",
    `user=\${3#*=}
     [[ $user != w3 ]] || { echo "error: out of memory" >&2; exit 1; }
     echo "client-key-data: key of $user"`,
  );
});
afterEach(() => host.remove());

const issue = (...users: string[]) =>
  host.step("issue-kubeconfig", {
    HOST_NAME: "cp1",
    PERSON: users.join("\n"),
    PERSON_GROUPS: "system:nodes",
    VALID_SECONDS: "60",
    KUBEADM_CONFIG: "kind: ClusterConfiguration",
  });

it("prints a kubeconfig for each user", () => {
  const stdout = "client-key-data: key of w1\n---\nclient-key-data: key of w2\n";
  expect(issue("w1", "w2")).toEqual({ code: 0, stdout, stderr: "" });
});

it("prints no key if a later one fails, because Pulumi shows a failed step's output", () => {
  const { code, stdout, stderr } = issue("w1", "w3");
  expect([code, stdout]).toEqual([1, ""]);
  expect(stderr).toMatch(/^[^\n]*kubeadm issues no certificate: .*out of memory\n {2}fix: .*\n$/);
});
