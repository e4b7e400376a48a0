import { sandboxImage } from "../cluster/sandboxImage";
import { eventually } from "../eventually";
import type { Suite } from "../suite/suite";

/** Creates a Deployment with two pods, and waits until they are available. @param on the control plane that is asked. */
export async function deploy(suite: Suite, name: string, on = "cp1"): Promise<void> {
  const image = await sandboxImage(suite, on);
  await suite.kubectl(`create deployment ${name} --image=${image} --replicas=2`, { on });
  await expectAvailable(suite, name, on);
}

/** Waits until both pods of a Deployment are available. */
export async function expectAvailable(suite: Suite, name: string, on = "cp1"): Promise<void> {
  await eventually(120, async () => {
    const status = `get deployment ${name} -o jsonpath='{.status.availableReplicas}'`;
    expect(await suite.kubectl(status, { on })).toBe("2");
  });
}

/** The names of the ConfigMaps that a test has created. */
export async function written(suite: Suite, on = "cp1"): Promise<string[]> {
  const names = await suite.kubectl("get configmaps -l written=yes -o name", { on });
  return names.replaceAll("configmap/", "").split("\n").filter(Boolean).sort();
}

/** Creates a ConfigMap that {@link written} finds. */
export async function write(suite: Suite, name: string, on = "cp1"): Promise<void> {
  await suite.kubectl(`create configmap ${name}`, { on });
  await suite.kubectl(`label configmap ${name} written=yes`, { on });
}

/** Deletes the ConfigMaps that earlier scenarios have created with {@link write}. */
export async function forgetWritten(suite: Suite): Promise<void> {
  await suite.kubectl("delete configmaps -l written=yes");
}
