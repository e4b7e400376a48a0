import { eventually } from "../eventually";
import { expectAvailable } from "../restore/workload";
import type { Suite } from "../suite/suite";
import type { Write } from "./writes";

const records = "/run/kha-visits";

/** A Deployment as it should be for drains: with a budget, and with pods that answer until every node has forgotten them. */
const manifest = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: web
          image: registry.lab/lab/web:1
          args: [serve]
          readinessProbe: {httpGet: {port: 8080, path: /}, periodSeconds: 2}
          lifecycle: {preStop: {sleep: {seconds: 2}}}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 8080}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec: {minAvailable: 1, selector: {matchLabels: {app: web}}}
`;

/** Creates the Deployment `web`, with a Service of the same name. */
export async function deployWeb(suite: Suite): Promise<void> {
  await suite.kubectl("apply -f -", { input: manifest });
  await expectAvailable(suite, "web");
}

/** Where a visitor runs. */
interface Place {
  readonly host: string;
  /** Whether it asks from the host's oldest pod with the lab's web server, and not from the host itself. */
  readonly inPod?: boolean;
}

/** Asks a Service three times a second. @returns what ends the visits, and gives their results. */
export async function startVisitor(
  suite: Suite,
  service: string,
  namespace = "default",
  { host, inPod = false }: Place = { host: "w1" },
): Promise<() => Promise<Write[]>> {
  const address = await suite.kubectl(
    `-n ${namespace} get service ${service} -o jsonpath='{.spec.clusterIP}'`,
  );
  const enter = inPod ? 'nsenter --target "$(pgrep -of "^/web serve")" --net ' : "";
  const visit = `${enter}curl -s -o /dev/null -m 1 -w '%{http_code}' http://${address}:8080`;
  await eventually(60, async () => expect(await suite.outputOf(host, visit)).toBe("200"));
  await suite.outputOf(
    host,
    `systemctl stop kha-visitor; systemctl reset-failed kha-visitor; cat >${records}.sh; systemd-run --quiet --unit kha-visitor bash ${records}.sh`,
    `while sleep 0.3; do begin=$EPOCHREALTIME; status=$(${visit}); echo "$begin $EPOCHREALTIME $status"; done >${records}\n`,
  );
  return async () => {
    const text = await suite.outputOf(host, `systemctl stop kha-visitor; cat ${records}`);
    return text.split("\n").map((line) => {
      const [start = 0, end = 0, status = 0] = line.split(" ").map(Number);
      return { key: line, start: start * 1000, end: end * 1000, status };
    });
  };
}
