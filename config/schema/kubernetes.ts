// The schema of the stack file's sections `kubernetes` and `containerd`.
import { z } from "zod";

import { kubeadmValidityHours, supportedMinors, unknownMinor } from "../constants/versions";
import { rollback } from "./rollback";
import { rollout } from "./rollout";
import { exactVersion, fileTexts, fragment } from "./values";

const { lowest, highest } = supportedMinors;

const argumentCharacters = "letters, digits and .,:=/@+~_-, without a dash in front";

/** The value of a kubelet's argument, as text. Only characters that need no quoting in a shell are allowed. */
const kubeletArgumentValue = z
  .union(
    [
      z.string().regex(/^(?!-)[\w.,:=/@+~-]*$/, `must be ${argumentCharacters}`),
      z.number().min(0).max(1e15),
      z.boolean(),
    ],
    `must be a number, true, false, or ${argumentCharacters} (put a value with a comma in quotes)`,
  )
  .transform(String);

/** Arguments of the kubelet, by name. */
export const kubeletArguments = z.record(
  z
    .string()
    .regex(
      /^[a-z][a-z0-9-]*$/,
      "must be the name of a kubelet argument, without dashes in front (put a value with a comma in quotes)",
    ),
  kubeletArgumentValue,
);

/** Builds the schema of a section's `allowUnknownKeys`: the paths of keys that are passed on unchecked. Each must match `pattern`. */
function unknownKeys(pattern: RegExp, example: string): z.ZodOptional<z.ZodArray<z.ZodString>> {
  return z
    .array(z.string().regex(pattern, `must be the path of a key, such as ${example}`))
    .optional()
    .meta({ examples: [[example]] });
}

/** Kubernetes itself. */
export const kubernetes = z.strictObject({
  version: exactVersion({ major: 1, example: "1.37.2" })
    .describe(
      `The exact Kubernetes version, from 1.${lowest} to 1.${highest}. A new value upgrades the cluster, one minor version at a time.`,
    )
    .meta({ examples: ["1.37.4"] }),
  allowUnknownMinor: z
    .int(
      `must be the number of a minor version, such as ${unknownMinor} for Kubernetes 1.${unknownMinor}`,
    )
    .min(1)
    .optional()
    .describe(
      `Allows \`version\` to be of this minor version, which kubeadm-ha does not know yet. Only the next one can be allowed: ${unknownMinor} for Kubernetes 1.${unknownMinor}. The plan says what is unchecked, and what is known to be harmful is still refused.`,
    )
    .meta({ examples: [unknownMinor] }),
  rollback,
  cluster: fragment
    .default({})
    .describe(
      "Merged into kubeadm's ClusterConfiguration: arguments and volumes of the API servers, the controller managers, the schedulers and a stacked etcd, and further names of the API (`apiServer.certSANs`). `extraArgs` can be a map or a list with every version. What the stack file has elsewhere, such as `networking`, may be repeated with the same value. A change restarts what it affects, one control plane node at a time.",
    )
    .meta({
      examples: [
        { controllerManager: { extraArgs: [{ name: "bind-address", value: "0.0.0.0" }] } },
      ],
    }),
  patches: fragment
    .optional()
    .describe(
      "Strategic merge patches of the static pods `kube-apiserver`, `kube-controller-manager`, `kube-scheduler` and `etcd`, for what `kubernetes.cluster` cannot set, such as resources. A change restarts that component, one control plane node at a time.",
    )
    .meta({
      examples: [
        { etcd: { spec: { containers: [{ name: "etcd", resources: { requests: { cpu: 1 } } }] } } },
      ],
    }),
  files: fileTexts
    .default({})
    .describe(
      "Files that the settings in `kubernetes.cluster` need, such as an audit policy: text by file name. They are in `/etc/kubernetes/files/` on all control plane nodes, and the API servers, controller managers and schedulers whose arguments name that directory can read them there. A change restarts these, one control plane node at a time. Secret files are in the secret `secretFiles`.",
    )
    .meta({
      examples: [
        {
          "audit-policy.yaml":
            "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{ level: Metadata }]\n",
        },
      ],
    }),
  kubelet: fragment
    .default({})
    .describe(
      "Merged into the KubeletConfiguration of all nodes. A change restarts the kubelets, those of workers `rollout.workersAtOnce` at a time. Containers keep running, unless the plan announces a drain.",
    )
    .meta({ examples: [{ maxPods: 200 }] }),
  kubeletArguments: kubeletArguments
    .prefault({})
    .describe(
      "Arguments of the kubelet on all nodes that the KubeletConfiguration does not have. A change restarts the kubelets, those of workers `rollout.workersAtOnce` at a time. Containers keep running, unless the plan announces a drain.",
    )
    .meta({ examples: [{ "cloud-provider": "external" }] }),
  kubeletServingCertificates: z
    .boolean()
    .default(true)
    .describe(
      "Kubelets serve with certificates of the cluster's CA, and the API servers verify them. With `false`, whoever can intercept that connection reads the pods' logs and `kubectl exec`.",
    )
    .meta({ examples: [false] }),
  encryptSecrets: z
    .boolean()
    .optional()
    .describe(
      "Encrypt Secrets in etcd and its snapshots with a generated key: see kubeadm-ha/docs/configure/hardening.md#encryption-at-rest. It cannot be turned off again. Default: true for a new cluster, and with `profile: hardened`; otherwise a running cluster stays as it is.",
    )
    .meta({ examples: [true] }),
  kubeProxy: fragment
    .default({})
    .describe("Merged into the KubeProxyConfiguration. A change restarts kube-proxy on all nodes.")
    .meta({ examples: [{ mode: "nftables" }] }),
  allowUnknownKeys: unknownKeys(
    /^kubernetes\.(cluster|kubelet|kubeProxy|kubeletArguments|files)\.[\w.[\]/-]+$/,
    "kubernetes.kubelet.newSetting",
  ).describe(
    "Keys, arguments and feature gates of the settings above that kubeadm-ha does not know, and your release of Kubernetes does, with the path that the preview names. They are passed on as they are; kubeadm checks the keys on a control plane node before the cluster changes. Other unknown ones, and values of a wrong type, are refused in the preview. The value of an argument is checked by its component, on the first node. `kubernetes.files.NAME` switches off the checks of a file for the API server, also of one in `secretFiles`.",
  ),
  ignorePreflightErrors: z
    .array(
      z
        .string()
        .regex(/^[A-Za-z0-9][A-Za-z0-9._-]*$/, "must be the name of a kubeadm preflight check"),
    )
    .default([])
    .describe(
      "kubeadm preflight checks whose errors are shown as warnings. Before an upgrade, also `RemovedAPIs`; before `profile: hardened` is switched on, `PodSecurity`.",
    )
    .meta({ examples: [["SystemVerification"]] }),
  certificates: z
    .strictObject({
      validityHours: z
        .int()
        // The minimum is ten days, because the timer with which hosts renew their certificates only runs once a week.
        .min(240)
        .max(87_600)
        .default(kubeadmValidityHours)
        .describe("How long the certificates that kubeadm issues are valid, in hours."),
      earlyRenewalHours: z
        .int()
        .min(1)
        .max(87_600)
        .default(120 * 24)
        .describe(
          "How long before their expiry `pulumi up` renews the certificates, in hours; less than `validityHours`. Without a run, a weekly timer renews those that expire within 30 days.",
        ),
    })
    .prefault({})
    .describe("The certificates of the control plane nodes."),
  rollout,
});

/** The container runtime of the nodes. */
export const containerd = z
  .strictObject({
    package: z
      .enum(["containerd", "containerd.io"])
      .default("containerd")
      .describe(
        "The package to install: the distribution's `containerd`, or Docker's `containerd.io` from download.docker.com. A running cluster changes it one drained node at a time.",
      ),
    openFiles: z
      .int()
      .min(1024)
      .max(1_073_741_816)
      .default(1_048_576)
      .describe(
        "How many files a process in a pod may open (`ulimit -n`). Running containers keep their limit until their pod is created again.",
      ),
    settings: fragment
      .default({})
      .describe(
        "Merged into the CRI plugin's section of containerd's configuration, with the keys of containerd 1. For containerd 2 they are converted.",
      )
      .meta({ examples: [{ enable_cdi: true }] }),
    allowUnknownKeys: unknownKeys(
      /^containerd\.settings\.[\w.[\]/-]+$/,
      "containerd.settings.new_setting",
    ).describe(
      "Keys of `settings` that kubeadm-ha does not know, and your containerd does. Nothing checks them: containerd ignores a key that it does not have. Other keys that none of containerd 1.6, 1.7 and 2.2 has are refused in the preview.",
    ),
  })
  .prefault({});
