import { allSuites } from "./suites";

/** Removes the hosts of all scenarios. `KUBEADM_HA_KEEP=1` keeps them for inspection. */
export async function removeHosts(): Promise<void> {
  if (process.env["KUBEADM_HA_KEEP"] === "1") return;
  const errors: unknown[] = [];
  for (const suite of allSuites)
    await suite.removeHosts().catch((error: unknown) => errors.push(error));
  if (errors.length > 0) throw errors[0];
}
