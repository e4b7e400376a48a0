import {
  shownFiles,
  withControlPlaneFilesVolume,
} from "../../../components/render/kubernetes/controlPlaneFiles";

describe("what a preview shows of the control planes' files", () => {
  it("is the text, but of a secret file only a fingerprint", () => {
    const shown = shownFiles({ "audit.yaml": "kind: Policy\n" }, { "keys.yaml": "12345" }, "key");
    expect(shown).toMatch(/^audit\.yaml: \|\n {2}kind: Policy\nkeys\.yaml: secret [0-9a-f]{16}\n$/);
    expect(shown).not.toContain("12345");
    expect(shownFiles({}, { "keys.yaml": "12345" }, "key")).not.toBe(
      shownFiles({}, { "keys.yaml": "12346" }, "key"),
    );
  });

  it("is nothing without files", () => {
    expect(shownFiles({}, {}, "key")).toBe("");
  });
});

describe("kubeadm's configuration", () => {
  const args = (value: string) => ({ extraArgs: [{ name: "config", value }] });

  it("mounts the folder only in components whose arguments name it, beside their own volumes", () => {
    const own = { name: "logs", hostPath: "/var/log/a", mountPath: "/var/log/a" };
    const configuration = withControlPlaneFilesVolume({
      apiServer: { ...args("/etc/kubernetes/files/a"), extraVolumes: [own] },
      scheduler: args("/etc/other"),
    });
    expect(configuration).toMatchObject({
      apiServer: { extraVolumes: [own, { hostPath: "/etc/kubernetes/files", readOnly: true }] },
    });
    expect(configuration["scheduler"]).toEqual(args("/etc/other"));
  });
});
