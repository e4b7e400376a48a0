// The manual's first application, with volumes on chosen nodes.
import { visit, visitsDuring } from "../applications/visitor";
import { eventually } from "../eventually";
import { say } from "../life/stages";
import { tasks } from "../manual/tasks";
import { read } from "../suite/stackFile";
import type { Suite } from "../suite/suite";

/** The documents of the manual's manifest: those with the volume, or the others. */
function documents(ofVolume: boolean): string {
  const all = tasks.publish().manifest.split(/^---\n/m);
  const chosen = all.filter(
    (text) => /^kind: (PersistentVolumeClaim|Job)$/m.test(text) === ofVolume,
  );
  return chosen.join("---\n");
}

/** The virtual IP, or else the address of the load balancer `lb`. */
function ingressAddressOf(suite: Suite): string {
  const { virtualIp } = read(suite.lab.stackFile).config["kubeadm-ha:loadBalancer"];
  return (virtualIp as string | undefined) ?? suite.addressOf("lb");
}

/** Expects that the ingress answers for the host NAME.example.com, or that it fails in this way. */
export async function expectVisit(suite: Suite, name: string, failure?: string): Promise<void> {
  await eventually(120, async () => {
    const visited = await visit(ingressAddressOf(suite), `${name}.example.com`);
    expect({ name, failure: visited.failure }).toEqual({ name, failure });
  });
}

/** Starts the web server behind hello.example.com. */
export async function publishApplication(suite: Suite): Promise<void> {
  await suite.kubectl("apply -f -", { input: documents(false) });
  await eventually(180, () => suite.kubectl("rollout status deployment/hello --timeout 15s"));
  await expectVisit(suite, "hello");
}

/** Expects that no request to that web server fails during some work. */
export async function undisturbed(
  suite: Suite,
  what: string,
  work: () => Promise<unknown>,
): Promise<void> {
  const visits = await visitsDuring(ingressAddressOf(suite), "hello.example.com", work);
  const failed = visits.filter(({ failure }) => failure !== undefined);
  say(`${what}: ${failed.length} of ${visits.length} requests failed`);
  expect(visits.length).toBeGreaterThan(10);
  expect(failed.map(({ begin, failure }) => `${new Date(begin).toISOString()} ${failure}`)).toEqual(
    [],
  );
}

/** Creates a volume on a node, and lets a pod without privileges write a file into it. */
export async function writeVolume(suite: Suite, name: string, node: string): Promise<void> {
  const input = documents(true)
    .replace(/(?<=[nN]ame: )hello/g, name)
    .replace(
      /^( *)restartPolicy: Never$/m,
      `$&\n$1nodeSelector: { kubernetes.io/hostname: ${node} }`,
    );
  await suite.kubectl("apply -f -", { input });
  await eventually(180, () =>
    suite.kubectl(`wait job/${name} --for condition=Complete --timeout 15s`),
  );
}

/** What the account `nobody` of a node gets when it reads that file: the file's text, or an error. */
export async function readAsNobody(suite: Suite, name: string, node: string): Promise<string> {
  const file = await suite.outputOf(node, `ls /var/lib/local-storage/*_${name}/greeting`);
  const asNobody = "setpriv --reuid 65534 --regid 65534 --clear-groups";
  return suite.outputOf(node, `${asNobody} cat ${file} 2>&1 || true`);
}
