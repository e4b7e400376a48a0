import { attempt } from "../../../../lab/process";
import { productCommand } from "../../../../lab/pulumi";
import type { Suite } from "./suite";

/** What `kubeadm-ha plan` prints for the suite's stack file. @throws with its output if it fails, or refuses the change. */
export async function planOf({ lab }: Suite): Promise<string> {
  const { program, args, options } = await productCommand(lab, "plan", []);
  const { code, stdout, stderr } = await attempt(program, args, { ...options, timeout: 300 });
  if (code !== 0) throw new Error(`kubeadm-ha plan ended with ${code}:\n${stdout}${stderr}`);
  return stdout;
}
