/**
 * The versions that the toolchain's programs report, without "v". A plugin must report exactly the version of its npm package in
 * package.json, or Pulumi searches for another plugin. The go.mod files have the versions that are built.
 */
export const toolchainVersions = {
  /** The CLI, and the release whose language host is reproduced. */
  pulumi: "3.280.0",
  random: "4.21.6",
  tls: "5.6.1",
  command: "1.2.1",
} as const;
