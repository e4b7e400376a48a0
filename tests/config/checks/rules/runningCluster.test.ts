import { validate } from "../../../../config/checks/validate";
import { warningsOf } from "../../../../config/checks/warnings";
import { objectionText } from "../../../../config/common/failure";
import { stackFileOf } from "../../../../config/sources/stackFile";
import { stackFile } from "../../../support/stackFile";

const base = stackFile() as any;
const hostsNetwork = `${base.controlPlanes[0].address.replace(/\.\d+\.\d+$/, "")}.0.0/16`;

function problemsOf(settings: object): string[] {
  const result = validate({ ...base, ...settings });
  return result.ok ? [] : result.problems.map(({ path, message }) => `${path}: ${message}`);
}

function warningsWith(network: object): string[] {
  const values = { ...base, network };
  const result = validate(values);
  if (!result.ok) throw new Error(JSON.stringify(result.problems));
  const file = stackFileOf({ fileName: "f", defaultName: "prod", encryptedKeys: [] }, {});
  return warningsOf({ ...file, values }, { ...result.spec, name: "prod" }).map(objectionText);
}

describe("network.allowConflicts", () => {
  it.each([
    [{ podSubnet: hostsNetwork }, "A pod that gets such an address"],
    [
      { serviceSubnet: hostsNetwork, podSubnet: "172.20.0.0/16" },
      "A Service that gets such an address",
    ],
    [{ podSubnet: "172.16.0.0/12", serviceSubnet: "172.20.0.0/16" }, "overlaps"],
    [{ podSubnet: "172.20.0.0/24" }, "too small"],
  ])("makes one warning of %j", (network, text) => {
    expect(problemsOf({ network })).not.toEqual([]);
    expect(warningsWith({ ...network, allowConflicts: true })).toEqual([
      expect.stringMatching(new RegExp(`${text}.*\\n {2}fix: `)),
    ]);
  });

  it("warns of nothing if there is no conflict", () => {
    expect(warningsWith({ allowConflicts: true })).toEqual([]);
  });

  it.each([{ podSubnet: "172.20.0.0/25" }, { serviceSubnet: "172.20.0.0/29" }])(
    "does not allow %j, which kubeadm refuses",
    (network) => {
      expect(problemsOf({ network: { ...network, allowConflicts: true } })).toEqual([
        expect.stringContaining("too small"),
      ]);
    },
  );

  it("is offered only to a cluster that may have been adopted", () => {
    const network = { podSubnet: "172.20.0.0/24" };
    expect(problemsOf({ network }).join()).not.toContain("allowConflicts");
    expect(problemsOf({ network: { ...network, cni: { plugin: "none" } } }).join()).toContain(
      "set network.allowConflicts: true",
    );
  });
});

describe("names with dots", () => {
  const withWorker = (name: string) => ({ workers: [{ ...base.workers[0], name }] });

  it("are accepted wherever a host or the cluster is named", () => {
    const name = "cp1.example.com";
    const [first, ...others] = base.controlPlanes;
    expect(
      problemsOf({
        name: "cluster.local",
        controlPlanes: [{ ...first, name }, ...others],
        restore: { from: `20260101T000000Z-${name}-r12.db`, host: name, reason: "a test" },
        adopt: { clusterId: "5f0c3a9be1d27c46", hosts: { [name]: "9d41c07be2a85f13" } },
      }),
    ).toEqual([]);
  });

  it.each(["a..b", ".a", "a.", "a-.b", "..", "192.168.1.21", `${"a.".repeat(31)}aa`])(
    "%s is refused",
    (name) => {
      expect(problemsOf(withWorker(name))).toEqual([expect.stringMatching(/^workers\[0\].name: /)]);
    },
  );

  it.each(["kubernetes.default", "kubernetes.default.svc", "kubernetes.default.svc.cluster.local"])(
    "a worker with a serving certificate cannot be %s",
    (name) => {
      expect(problemsOf({ ...withWorker(name), metricsServer: true })).toEqual([
        expect.stringContaining("also names the Kubernetes API"),
      ]);
    },
  );
});
