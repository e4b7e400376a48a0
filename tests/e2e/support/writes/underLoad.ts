import type { Suite } from "../suite/suite";
import { startVisitor } from "./visitor";
import { startWriter } from "./writer";
import { failuresAfter, gapIn } from "./writes";

/** Creates the Deployment and the Service `shop`, which {@link underLoad} asks. */
export async function openShop(suite: Suite): Promise<void> {
  await suite.kubectl(
    "create deployment shop --replicas=2 --image=registry.lab/lab/web:1 -- /web serve",
  );
  await suite.kubectl("expose deployment shop --port 8080");
  await suite.kubectl("wait --for=condition=Available deployment/shop --timeout=100s");
}

/** Where the clients run, and what they may meet. */
export interface Load {
  /** The writer's. Default: the stack's output, as it is before the work. */
  readonly kubeconfig?: string;
  /** The longest time without a successful write that passes, in seconds. Default: 10. */
  readonly apiGap?: number;
  /** The same for the Service. Default: 5. */
  readonly shopGap?: number;
}

/** Does something while a client on w1 writes to the API, and another one asks the Service `shop`. No acknowledged write may be lost. */
export async function underLoad<T>(
  suite: Suite,
  what: string,
  work: () => Promise<T>,
  { kubeconfig, apiGap = 10, shopGap = 5 }: Load = {},
): Promise<T> {
  const endVisits = await startVisitor(suite, "shop");
  const writer = await startWriter(suite, { on: "w1", ...(kubeconfig && { kubeconfig }) });
  const begin = Date.now();
  const result = await work();
  const seconds = (Date.now() - begin) / 1000;
  await writer.steady(Date.now());
  const visits = await endVisits();
  const { lost, acknowledged, attempted, gap, writes } = await writer.stop();
  console.log(
    `${what}: ${seconds.toFixed(1)} s; gap: ${gap.toFixed(1)} s, ${acknowledged} of ${attempted} acknowledged, ${lost.length} lost; ` +
      `the Deployment's gap: ${gapIn(visits).toFixed(1)} s, ${visits.filter(({ status }) => status === 200).length} of ${visits.length} answered\n` +
      failuresAfter(begin, writes),
  );
  expect(lost).toEqual([]);
  expect(gap).toBeLessThan(apiGap);
  expect(visits.length).toBeGreaterThan(5);
  expect(gapIn(visits)).toBeLessThan(shopGap);
  return result;
}
