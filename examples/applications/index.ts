// An application in a stack of its own. A cluster that is down then does not block the run that repairs it, and a run of the application
// cannot change a host.
//
//   pulumi config set clusterStack organization/hetzner/prod
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

// If the stacks are encrypted with a passphrase, both must have the same one.
const cluster = new pulumi.StackReference(new pulumi.Config().require("clusterStack"));

const provider = new k8s.Provider("cluster", {
  kubeconfig: cluster.requireOutput("kubeconfig"),
  // Without it, Pulumi may take a changed kubeconfig for another cluster, and replace all resources.
  clusterIdentifier: cluster.name,
});

const namespace = new k8s.core.v1.Namespace("web", {}, { provider });
const metadata = { namespace: namespace.metadata.name };
const labels = { app: "web" };
const selector = { matchLabels: labels };

new k8s.apps.v1.Deployment(
  "web",
  {
    metadata,
    spec: {
      replicas: 2,
      selector,
      template: {
        metadata: { labels },
        spec: {
          containers: [
            {
              name: "web",
              image: "docker.io/traefik/whoami:v1.12.0",
              args: ["--port=8080"],
              readinessProbe: { httpGet: { port: 8080 } },
              // A stopping pod must still answer until it has left its Service.
              lifecycle: { preStop: { sleep: { seconds: 5 } } },
              // The hardened profile refuses a pod without these settings.
              securityContext: {
                runAsNonRoot: true,
                runAsUser: 1000,
                allowPrivilegeEscalation: false,
                capabilities: { drop: ["ALL"] },
                seccompProfile: { type: "RuntimeDefault" },
              },
            },
          ],
          topologySpreadConstraints: [
            {
              topologyKey: "kubernetes.io/hostname",
              maxSkew: 1,
              whenUnsatisfiable: "ScheduleAnyway",
              labelSelector: selector,
            },
          ],
        },
      },
    },
  },
  { provider },
);

// Upgrades and `kubeadm-ha maintenance` drain nodes. This keeps one pod running meanwhile.
new k8s.policy.v1.PodDisruptionBudget(
  "web",
  { metadata, spec: { maxUnavailable: 1, selector } },
  { provider },
);

const service = new k8s.core.v1.Service(
  "web",
  { metadata, spec: { type: "NodePort", selector: labels, ports: [{ port: 8080 }] } },
  { provider },
);

export const nodePort = service.spec.ports[0].nodePort;
