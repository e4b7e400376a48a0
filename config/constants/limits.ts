/** How large a stack file, and the files that it names, may be. docs/reference/configuration.md, "Limits", is written from these values. */
export const limits = {
  /** The settings as JSON, in bytes. Pulumi passes them in one environment variable, and Linux allows no longer one. */
  settingsBytes: 128 * 1024,
  /** From this size on, every run warns: past the limit the program does not start, and so can explain nothing. */
  settingsWarningBytes: 100 * 1024,
  /** Kubernetes itself supports no larger cluster. */
  workers: 5000,
  /** From this number of workers on, every run warns: the work of Pulumi's engine grows with the square of the number. */
  workersWarning: 1000,
  /** Levels of objects and lists in one setting. The deepest settings of kubeadm, the kubelet and containerd have about ten. */
  nesting: 32,
  /** A file that the settings name, in bytes. */
  fileBytes: 16 * 1024 * 1024,
  /** What the aliases of a YAML text may add to it when they are written out, in bytes. */
  aliasBytes: 16 * 1024 * 1024,
} as const;
