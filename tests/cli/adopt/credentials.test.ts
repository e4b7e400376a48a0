import { describeCredentials } from "../../../cli/commands/adopt/credentials";
import { Failure } from "../../../config/common/failure";
import { issue } from "../../support/companyPki";

async function found(user: string, get = async () => ({})) {
  const text = `users:\n- name: default-auth\n  user:\n    ${user}\n`;
  const readFiles = async ([path]: string[]) => new Map([[path, text]]);
  const cluster = { controlPlanes: [], workers: [{ name: "w1", readFiles }], get };
  return (await describeCredentials(cluster as any)).findings;
}

const rotated = "/var/lib/kubelet/pki/kubelet-client-current.pem";

it("accepts a kubelet with its rotated certificate", async () => {
  expect(await found(`client-certificate: ${rotated}`)).toEqual([]);
});

it.each([
  [-1, "obstacle"],
  [29, "obstacle"],
  [31, "note"],
])("a certificate in kubelet.conf that ends in %i days is a(n) %s", async (days, kind) => {
  const { certificate } = issue("/CN=system:node:w1", { days });
  expect(await found(`client-certificate-data: ${btoa(certificate)}`)).toMatchObject([
    { kind, hosts: ["w1"], fix: expect.stringContaining(rotated) },
  ]);
});

it("only notes what cannot be read", async () => {
  const get = () => Promise.reject(new Failure("cp1: no answer", "wait"));
  expect(await found("client-certificate-data: AAAA", get)).toMatchObject([
    { kind: "note", problem: expect.stringMatching(/^not checked: .*\(cp1: no answer\)$/) },
    { kind: "note", problem: expect.stringContaining("could not be read") },
  ]);
});
