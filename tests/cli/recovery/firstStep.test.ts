// `replace` and `restore` read from a host's preflight whether any step has run with the entry's generation.
import { plan } from "../../support/product";
import { agent, stackFile } from "../../support/stackFile";

it.each([0, 3])(
  "with %i hosts of an external etcd, each step waits for its host's preflight",
  async (etcd) => {
    const cluster = await plan(stackFile({ etcd }, agent));
    const steps = [...cluster.commands.keys()].flatMap((step) => {
      const [, host] = /^((?:cp|w|lb|etcd)\d)-(?!preflight$)/.exec(step) ?? [];
      return host === undefined ? [] : [{ step, host }];
    });
    expect(steps.length).toBeGreaterThan(20);
    expect(
      steps.filter(({ step, host }) => !cluster.waitsFor(step).includes(`${host}-preflight`)),
    ).toEqual([]);
  },
);
