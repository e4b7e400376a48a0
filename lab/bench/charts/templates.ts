// The templates of the generated charts' ordinary objects.
import type { Dice } from "../../../tests/e2e/support/operator/dice";
import { fieldName, sentence, word } from "./prose";

const several = (count: number, line: () => string): string =>
  Array.from({ length: count }, line).join("\n");

function head(apiVersion: string, kind: string, name: string): string {
  return `apiVersion: ${apiVersion}
kind: ${kind}
metadata:
  name: {{ .Release.Name }}-${name}
  labels:
    app.kubernetes.io/component: ${name}
    app.kubernetes.io/instance: {{ .Release.Name }}
    app.kubernetes.io/managed-by: {{ .Release.Service }}
    helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}`;
}

/** The six objects of a controller. Its Deployment has no replicas, and its ConfigMap has the value `logLevel`. */
export function controller(dice: Dice, group: string, name: string): string[] {
  const full = `{{ .Release.Name }}-${name}`;
  const rbac = "rbac.authorization.k8s.io";
  const rule = (): string => `  - apiGroups:
      - ${group}
    resources:
${several(dice.between(1, 4), () => `      - ${word(dice)}s`)}
    verbs:
      - get
      - list
      - watch`;
  return [
    head("v1", "ServiceAccount", name),
    `${head(`${rbac}/v1`, "ClusterRole", name)}
rules:
${several(dice.between(4, 24), rule)}`,
    `${head(`${rbac}/v1`, "ClusterRoleBinding", name)}
roleRef: { apiGroup: ${rbac}, kind: ClusterRole, name: "${full}" }
subjects:
  - { kind: ServiceAccount, name: "${full}", namespace: "{{ .Release.Namespace }}" }`,
    `${head("v1", "ConfigMap", name)}
data:
  logLevel: {{ .Values.logLevel | quote }}
  settings.yaml: |
${several(dice.between(5, 40), () => `    ${fieldName(dice)}: ${word(dice)}`)}`,
    `${head("v1", "Service", name)}
spec:
  selector: { app: "${full}" }
  ports:
    - { name: metrics, port: 8080 }`,
    `${head("apps/v1", "Deployment", name)}
spec:
  replicas: 0
  selector:
    matchLabels: { app: "${full}" }
  template:
    metadata:
      labels: { app: "${full}" }
    spec:
      serviceAccountName: ${full}
      containers:
        - name: controller
          image: registry.lab/lab/web:1
          args:
${several(dice.between(4, 16), () => `            - --${fieldName(dice)}=${word(dice)}`)}
          readinessProbe:
            httpGet: { path: /readyz, port: 8080 }
          resources:
            requests: { cpu: 10m, memory: 64Mi }
          volumeMounts:
            - { name: settings, mountPath: /etc/settings }
      volumes:
        - { name: settings, configMap: { name: "${full}" } }`,
  ].map((text) => `${text}\n`);
}

/** A ConfigMap with a dashboard in the style of Grafana, of about 40 KB. */
export function dashboard(dice: Dice, name: string): string {
  const datasource = { type: "prometheus", uid: "$datasource" };
  const metric = (): string => [word(dice), word(dice), word(dice)].join("_");
  const panels = Array.from({ length: dice.between(12, 60) }, (_, id) => ({
    datasource,
    description: sentence(dice),
    fieldConfig: { defaults: { custom: { fillOpacity: 10, showPoints: "never" }, unit: "short" } },
    gridPos: { h: 7, w: 12, x: (id % 2) * 12, y: (id >> 1) * 7 },
    id,
    targets: Array.from({ length: dice.between(1, 3) }, () => ({
      datasource,
      expr: `sum by (${word(dice)}) (rate(${metric()}{namespace="$namespace"}[5m]))`,
    })),
    title: fieldName(dice),
    type: "timeseries",
  }));
  return `${head("v1", "ConfigMap", name)}
data:
  ${name}.json: |
${JSON.stringify({ title: name, panels }, undefined, 2).replace(/^/gm, "    ")}
`;
}

/** A Secret with the value `password`. */
export const login = `${head("v1", "Secret", "login")}
data:
  password: {{ .Values.password | b64enc | quote }}
`;

/** A Job that runs after an installation and after an upgrade. Every node of the lab has its image. */
export const hook = `${head("batch/v1", "Job", "migrate")}
  annotations:
    helm.sh/hook: post-install,post-upgrade
spec:
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: hook
          image: ghcr.io/flannel-io/flannel-cni-plugin:v1.9.1-flannel3
          command: [sh, -c, "true"]
`;
