import { sharedScriptsOfStep } from "../../../components/programs/roleScripts";
import { stepNames, steps, type Step } from "../../../components/steps/steps";
import {
  scriptContract,
  scriptNames,
  scriptText,
  typedContracts,
} from "../../support/stepContracts";

const typed = typedContracts();

/** A step's whole contract. Each preparation begins with prepare-base.sh, and kubelet.sh names the optional settings of all nodes. */
function contractOf(step: string): { required: string[]; mayBeEmpty: string[] } {
  const scripts = [step];
  if (step.startsWith("prepare-")) scripts.unshift("prepare-base");
  if (/^(prepare-node|join|update-(worker|control-plane))$/.test(step)) scripts.push("kubelet");
  const contracts = scripts.map(scriptContract);
  return {
    required: contracts.flatMap(({ required }) => required),
    mayBeEmpty: contracts.flatMap(({ mayBeEmpty }) => mayBeEmpty),
  };
}

it("reads the definitions as they are, with their shared groups", () => {
  expect(typed.get("addons")).toEqual([
    "HOST_NAME",
    "CNI_MANIFEST",
    "CNI_CHART",
    "KUBEADM_CONFIG",
    "KUBE_PROXY_CONFIG",
    "DRAIN_RBAC",
    "DNS_ADDRESS",
    "DNS_DOMAIN",
    "POD_NETWORK_HELP",
    "DUAL_STACK",
    "CLIENT_ENVIRONMENT",
    "NODE_DNS",
  ]);
  expect(typed.get("prepare-load-balancer")).toEqual(
    expect.arrayContaining(["APT_SOURCE", "PACKAGES"]),
  );
});

it("every step has a script, which is installed or brings its program", () => {
  // A claim needs nothing that steps share, and no lock: a teardown waits for it.
  expect([...scriptNames("steps"), "claim"].sort()).toEqual([...typed.keys()].sort());
  const others = stepNames.filter((step) => !steps[step].roles && !steps[step].program);
  expect(others.sort()).toEqual(["claim", "preflight"]);
});

describe.each([...typed.keys()])("%s", (step) => {
  const { required, mayBeEmpty } = contractOf(step);

  it("takes in shell what it takes in TypeScript, each once", () => {
    expect([...required, ...mayBeEmpty].sort()).toEqual([...(typed.get(step) ?? [])].sort());
  });

  it("uses no parameter that it does not name, and names none that it does not use", () => {
    const files = [...sharedScriptsOfStep(step as Step), step].filter(
      (name) => !name.endsWith(".jq"),
    );
    const body = files
      .map(scriptText)
      .join("\n")
      .split("\n")
      .filter((line) => !/^ *[:#] /.test(line))
      .join("\n");
    const unused = [...required, ...mayBeEmpty].filter(
      (name) => !new RegExp(`\\b${name}\\b`).test(body),
    );
    expect(unused).toEqual([]);
    const parameters = new Set([...typed.values()].flat());
    const used = [...scriptText(step).matchAll(/\$\{?([A-Z0-9_]{2,})\b/g)].map(
      (found) => found[1] ?? "",
    );
    const own = [...scriptText(step).matchAll(/^([A-Z0-9_]+)=/gm)].map((found) => found[1] ?? "");
    const known = new Set([...required, ...mayBeEmpty, ...own]);
    expect(used.filter((name) => parameters.has(name) && !known.has(name))).toEqual([]);
  });
});
