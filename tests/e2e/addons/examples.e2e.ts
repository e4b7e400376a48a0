// The examples metallb, local-storage and oidc in one cluster: their own settings, with the lab's hosts and addresses.
import { readFileSync } from "node:fs";
import path from "node:path";

import yaml from "js-yaml";

import { localPathHelperImage } from "../../../config/constants/builtInAddons";
import { moduleSources } from "../../../lab/build/goModule";
import { currentVersion } from "../../../lab/build/versions";
import { checkout } from "../../../lab/lab";
import type { OidcProvider } from "../../support/oidcProvider";
import { startIssuer } from "../support/cluster/issuer";
import { eventually } from "../support/eventually";
import { expectNoDrift } from "../support/hosts/drift";
import { kubernetes } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";

const pair = suite("pair");
const network = `${pair.origin.network[1]}.`;
let issuer: OidcProvider;

const textOf = (example: string): string =>
  readFileSync(path.join(checkout, "examples", `Pulumi.${example}.yaml`), "utf8");
const configOf = (text: string): any => (yaml.load(text) as any).config;

/** An example's add-ons. The file that it says to download comes from the Go module of which the lab has built the images. */
async function addonsOf(example: string, program: string, module: string): Promise<object[]> {
  const text = textOf(example);
  const [, file = "", version = "", upstream = ""] =
    /-o (\S+) \\\n# +https:\/\/\S+\/(v[\d.]+)\/(\S+)/.exec(text) ?? [];
  const sources = await moduleSources(path.join(checkout, "lab/programs", program), module);
  expect(sources.split("@").at(-1)).toBe(version);
  const own = text
    .replace(`file: ${file}`, `file: ${JSON.stringify(path.join(sources, upstream))}`)
    .replaceAll("192.168.1.", network);
  return configOf(own).addons;
}

beforeAll(async () => {
  pair.writeStackFile();
  await pair.freshHosts();
  issuer = await startIssuer(pair, "lb");
  const oidc = configOf(issuer.trustedIn(textOf("oidc")));
  const addons = [
    ...(await addonsOf("metallb", "metallb", "go.universe.tf/metallb")),
    ...oidc.addons,
  ];
  pair.writeStackFile((stack) => {
    kubernetes({ ...oidc.kubernetes, version: currentVersion })(stack);
    stack.config["kubeadm-ha:addons"] = addons;
    stack.config["kubeadm-ha:localStorage"] = configOf(textOf("local-storage")).localStorage;
  });
  await explained(() => pair.pulumiUp());
});

// A stack file without these add-ons would have to allow that their namespaces are deleted.
afterAll(() => pair.removeHosts());

/** Adds the cluster's pods, warnings and the add-ons' logs to a failure. */
async function explained<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    const questions = [
      "get pods,services,pvc -A -o wide",
      "get events -A --field-selector type=Warning",
      "logs -n metallb-system -l app=metallb --tail 15",
      "logs -n kube-system -l k8s-app=local-path-provisioner --tail 15",
      "logs -n kube-system kube-apiserver-cp1 | grep -iE 'oidc|authenticat' | tail -n 5",
    ];
    const answers = await Promise.all(questions.map((one) => pair.kubectl(one).catch(String)));
    throw new Error([String(error), ...answers].join("\n\n"), { cause: error });
  }
}

describe("the examples", () => {
  it("metallb gives a Service an address that a host outside of the cluster reaches", () =>
    explained(async () => {
      await pair.kubectl("run web --image registry.lab/lab/web:1 --port 8080 -- serve");
      await pair.kubectl("expose pod web --type LoadBalancer --port 80 --target-port 8080");
      const address = `${network}240`;
      const assigned = "get service web -o jsonpath='{.status.loadBalancer.ingress[0].ip}'";
      await eventually(60, async () => expect(await pair.kubectl(assigned)).toBe(address));
      const get = `timeout 5 bash -ec 'exec 3<>/dev/tcp/${address}/80; printf "GET / HTTP/1.0\\r\\n\\r\\n" >&3; cat <&3'`;
      expect(await eventually(90, () => pair.outputOf("lb", get))).toMatch(/^web /m);
      const card = await pair.outputOf("w1", "cat /sys/class/net/eth0/address");
      expect(await pair.outputOf("lb", `ip neighbour show ${address}`)).toContain(card);
    }));

  it("local-storage binds a claim without a class, whose data outlive a pod and go with the claim", () =>
    explained(async () => {
      const create = (kind: string, name: string, spec: object): Promise<string> =>
        pair.kubectl("create -f -", {
          input: JSON.stringify({ apiVersion: "v1", kind, metadata: { name }, spec }),
        });
      const inPod = async (name: string, script: string): Promise<string> => {
        const volumeMounts = [{ name: "data", mountPath: "/data" }];
        await create("Pod", name, {
          restartPolicy: "Never",
          containers: [
            { name, image: localPathHelperImage, command: ["sh", "-c", script], volumeMounts },
          ],
          volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
        });
        const phase = `get pod ${name} -o jsonpath='{.status.phase}'`;
        await eventually(120, async () => expect(await pair.kubectl(phase)).toBe("Succeeded"));
        const said = await pair.kubectl(`logs ${name}`);
        await pair.kubectl(`delete pod ${name}`);
        return said;
      };
      await create("PersistentVolumeClaim", "data", {
        accessModes: ["ReadWriteOnce"],
        resources: { requests: { storage: "1Mi" } },
      });
      await inPod("writer", "echo kept >/data/note");
      expect(await inPod("reader", "cat /data/note")).toBe("kept");
      const notes = "find /srv/volumes -name note";
      expect(await pair.outputOf("w1", notes)).toMatch(/_default_data\/note$/);
      await pair.kubectl("delete pvc data");
      await eventually(60, async () => expect(await pair.outputOf("w1", notes)).toBe(""));
    }));

  it("oidc accepts the provider's tokens with the rights of their groups, and no others", () =>
    explained(async () => {
      const kubectlWith = async (claims: object, args: string): Promise<string> => {
        const usual = { aud: "kubernetes", email: "ada@example.com", groups: ["developers"] };
        const server = `--server https://${pair.addressOf("lb")}:6443 --certificate-authority /etc/kubernetes/pki/ca.crt`;
        const token = issuer.token({ ...usual, ...claims });
        const command = `kubectl --kubeconfig /dev/null ${server} --token ${token} ${args} 2>&1`;
        return (await pair.onHost("cp1", command)).stdout;
      };
      await eventually(30, async () =>
        expect(await kubectlWith({}, "auth whoami")).toContain("oidc:ada@example.com"),
      );
      const read = "get service kubernetes -o name";
      expect(await kubectlWith({}, read)).toBe("service/kubernetes\n");
      expect(await kubectlWith({}, "get secrets")).toContain("Forbidden");
      expect(await kubectlWith({ groups: ["sales"] }, read)).toContain("Forbidden");
      expect(await kubectlWith({ aud: "other" }, read)).toContain("You must be logged in");
      expect(await kubectlWith({ exp: 1 }, read)).toContain("You must be logged in");
    }));

  it("have no drift, although MetalLB has put its certificate into its objects", () =>
    expectNoDrift(pair, ["lb", "cp1", "w1"]));
});
