import { assignments, readAssignments } from "../../../components/text/assignments";
import { kubeconfigWith } from "../../support/certificate";
import { entriesOf, issue } from "../../support/companyPki";
import { beginRun, stateAfter, type State } from "../../support/plans";
import { plan, type Plan } from "../../support/product";
import { agent, hosts, stackFile } from "../../support/stackFile";

const etcd = {
  topology: "external",
  hosts: hosts("etcd", 3, 30),
  checksumsFile: "tests/support/etcd-SHA256SUMS",
};
const monitored = { ...agent, metricsServer: true, monitoring: { scrapers: ["192.0.2.5"] } };
const tenYears = 87_600;
const certificateFor = (days: number): string => issue("/CN=a", { days }).certificate;
const secretsWith = (days: number): Record<string, string> => ({
  pki: JSON.stringify(
    Object.assign(
      {},
      ...["ca", "front-proxy-ca", "etcd/ca"].map((name, i) =>
        entriesOf(name, issue(`/CN=ca${i}`, { days })),
      ),
    ),
  ),
});

/** The validity of each certificate that the stack issues, without the timer for kubeadm's certificates. */
function hoursIn({ resources }: Plan): Record<string, unknown> {
  return Object.fromEntries(
    resources
      .filter(({ type, name }) => type.endsWith("SignedCert") && name !== "kubeadm-certificates")
      .map(({ name, inputs }) => [name, inputs["validityPeriodHours"]]),
  );
}

function withParameters(state: State, step: string, parameters: Record<string, string>): State {
  const stdin = assignments({ ...readAssignments(state[step].stdin), ...parameters });
  return { ...state, [step]: { ...state[step], stdin } };
}

describe.each([
  ["stacked", {}],
  ["external", { etcd }],
])("with %s etcd, every certificate lasts", (_topology, more) => {
  const file = stackFile({}, { ...monitored, ...more });

  it("as long as a generated CA", async () => {
    expect(new Set(Object.values(hoursIn(await plan(file))))).toEqual(new Set([tenYears]));
  });

  it("as long as a user's CA of thirty years, under a name that replaces one of ten", async () => {
    const hours = hoursIn(await plan(file, { secrets: secretsWith(30 * 365) }));
    expect(new Set(Object.values(hours))).toEqual(new Set([3 * tenYears + 1]));
    expect(Object.keys(hours)).toEqual(
      expect.arrayContaining(
        ["administrator", "kubeconfig-1", "monitoring", "metrics-server", "metrics-server-ca"].map(
          (name) => `${name}-lasting`,
        ),
      ),
    );
  });
});

it("a user's CA of ten years replaces no certificate", async () => {
  const hours = hoursIn(await plan(stackFile({}, agent), { secrets: secretsWith(3650) }));
  expect(hours).toMatchObject({ administrator: tenYears, "etcd-client": tenYears });
});

it("etcd's certificates have the validity that the user sets, and are renewed", async () => {
  const file = stackFile(
    {},
    { ...agent, etcd: { ...etcd, certificates: { validityHours: 26_280 } } },
  );
  const { inputs } = (await plan(file)).get(
    "tls:index/locallySignedCert:LocallySignedCert",
    "etcd-etcd1-peer",
  );
  expect(inputs).toMatchObject({ validityPeriodHours: 26_280, earlyRenewalHours: 8_760 });
});

describe("the plan", () => {
  const linesOf = async (...run: Parameters<typeof beginRun>): Promise<string[]> =>
    (await beginRun(...run)).plan.actions
      .map(({ text }) => text)
      .filter((text) => text.includes("certificates that"));

  it("names the etcd members whose certificates are valid for three years", async () => {
    const file = stackFile({}, { ...agent, etcd });
    const state = await stateAfter(file);
    const withCertificateFor = (days: number): State =>
      withParameters(state, "etcd2-certificates", { SERVER_CERTIFICATE: certificateFor(days) });
    expect(await linesOf(withCertificateFor(3 * 365), file)).toEqual([
      "give etcd's clients, and its members on etcd2, certificates that last as long as etcd's CA; nothing restarts",
    ]);
    expect(await linesOf(withCertificateFor(3650), file)).toEqual([]);
  });

  it("names the kubeconfigs that would expire before the user's CA", async () => {
    const file = stackFile({}, agent);
    const secrets = secretsWith(30 * 365);
    const state = withParameters(await stateAfter(file, { secrets }), "cp1-certificates", {
      ADMIN_KUBECONFIG: kubeconfigWith(certificateFor(3650)),
    });
    expect(await linesOf(state, file, { secrets })).toEqual([
      expect.stringMatching(/^give the stack's kubeconfigs certificates that last as long as/),
    ]);
  });

  it("warns of a generated CA and of the user's CA in their last year", async () => {
    const file = stackFile({}, agent);
    const warningsOf = async (...run: Parameters<typeof beginRun>): Promise<string[]> =>
      (await beginRun(...run)).plan.warnings
        .map(({ problem, fix }) => `${problem}; ${fix}`)
        .filter((text) => text.includes("expires on"));
    const state = await stateAfter(file);
    const withCaFor = (days: number): State => ({
      ...state,
      "etcd-ca": { certPem: certificateFor(days) },
    });
    expect(await warningsOf(withCaFor(366), file)).toEqual([]);
    expect(await warningsOf(withCaFor(364), file)).toEqual([
      expect.stringMatching(/^the generated CA etcd\/ca expires on .*; set keys.extensions to 1 /),
    ]);
    const pki = JSON.stringify(entriesOf("ca", issue("/CN=ca", { days: 364 })));
    expect(await warningsOf({}, file, { secrets: { pki } })).toEqual([
      expect.stringMatching(/^pki\["ca.crt"\] expires on .*; set a renewed certificate/),
    ]);
  });
});
