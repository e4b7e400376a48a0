import { networkDaemons, otherNetworks } from "../../../components/network/daemons";
import { podNetworkOf } from "../../../components/network/podNetwork";
import type { SpecInput } from "../../../config/schema/spec";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

it.each(networkDaemons)("what is known of $name fits its manifest", ({ name, daemonSet }) => {
  const network = { cni: { plugin: name } } as NonNullable<SpecInput["network"]>;
  const manifest = podNetworkOf(specOf(stackFile({}, { network }))).manifest(undefined) ?? "";
  expect(manifest).toContain(`name: ${daemonSet.name}\n  namespace: ${daemonSet.namespace}\n`);
  expect(manifest).toContain(daemonSet.selector.replace("=", ": "));
  expect(manifest).toContain("kubeadm-ha/configuration: ");
  expect(otherNetworks(manifest)).not.toContain(daemonSet.name);
  expect(otherNetworks("")).toContain(`${name} ${daemonSet.namespace} ${daemonSet.name} `);
});
