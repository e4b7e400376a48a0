// The summary that `kubeadm-ha init` prints of the cluster in the new stack file: its hosts, its main settings, and warnings.
import { hasFirewall } from "../../../components/render/hosts/firewall";
import { adviceOf } from "../../../config/checks/advice";
import { podNetworkWarnings, versionWarnings } from "../../../config/checks/versionWarnings";
import { objectionText, type Objection } from "../../../config/common/failure";
import { ciliumKernel } from "../../../config/constants/cilium";
import { familiesOf } from "../../../config/facts/dualStack";
import {
  endpointText,
  etcdMembersOf,
  hostEntriesOf,
  loadBalancerHostsOf,
  managedLoadBalancerOf,
} from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import type { StackSettings } from "../../../config/settings/stackSettings";
import { loginOf } from "../../../config/sources/logins";
import { keyText } from "../../shared/setup/loginKeys";
import { unfitForCilium } from "../../shared/setup/proposedNetwork";
import type { Survey } from "../../shared/setup/survey";
import { targetText } from "../../shared/setup/target";
import { say } from "../../shared/terminal/print";
import { indentedTable } from "../../shared/terminal/table";
import { containerdDeadEnd } from "./containerd";

/** Prints the summary. */
export function showPlan(settings: StackSettings, { hosts, access }: Survey): void {
  const { spec } = settings;
  const { name, kubernetes, network, loadBalancer } = spec;
  const balancers = loadBalancerHostsOf(spec).map((host) => host.name);
  const rows = hostEntriesOf(spec).map(({ host, role }) => {
    const furtherRoles = [
      ...(role === "control-plane" && balancers.includes(host.name) ? ["load-balancer"] : []),
      ...("schedulable" in host && host.schedulable === true ? ["worker"] : []),
    ];
    const login = targetText(loginOf(settings, host.name));
    return [host.name, host.address, [role, ...furtherRoles].join(", "), login];
  });
  const through = access.bastion === undefined ? "" : `, through ${targetText(access.bastion)}`;
  say(
    `Cluster ${name}, Kubernetes ${kubernetes.version}:`,
    ...indentedTable(rows),
    "",
    ...indentedTable([
      ["API", `https://${endpointText(spec)} (load balancer: ${loadBalancer.kind})`],
      // There is one row for IPv4, whose subnets are in the section `network`, and with dual stack another row for IPv6.
      ...familiesOf(network).map(({ section, podSubnet, serviceSubnet }) => [
        section === "network" ? "networks" : "IPv6 networks",
        `pods ${podSubnet}, Services ${serviceSubnet}`,
      ]),
      ["pod network", network.cni.plugin],
      ["firewall", hasFirewall(spec) ? "closes the inner ports to strangers" : "none"],
      ["production", productionText(spec)],
      ["containerd", `the package ${spec.containerd.package}`],
      ["login", `${keyText(access.keyFile)}${through}`],
    ]),
  );
  // Without an `endpoint` or a virtual IP, clients use the address of the load balancer's host.
  const isEndpointTiedToHost =
    spec.endpoint === undefined && managedLoadBalancerOf(spec)?.virtualIp === undefined;
  const hostsUnfitForCilium = unfitForCilium(hosts).map(({ login }) => login.host);
  const advice: Objection[] = [];
  if (etcdMembersOf(spec).length === 1) {
    advice.push({
      problem: "The cluster is not highly available: that takes three control planes.",
    });
  }
  if (balancers.length === 1 && isEndpointTiedToHost) {
    advice.push({
      problem: `The API's address is that of ${balancers.join()}, and changing it later takes two runs.`,
      fix: "use --virtual-ip if other hosts should be able to take it over",
    });
  }
  if (network.cni.plugin === "flannel" && hostsUnfitForCilium.length > 0) {
    advice.push({
      problem: `flannel does not enforce NetworkPolicy, and Cilium needs Linux ${ciliumKernel} or later with BTF, unlike that of ${hostsUnfitForCilium.join(", ")}.`,
      fix: "if you need policies, install another kernel before you create the cluster",
    });
  }
  advice.push(...adviceOf(spec), ...versionWarnings(spec, new Date()), ...podNetworkWarnings(spec));
  // A dead end only matters with the distribution's package, `containerd`, and not with Docker's package `containerd.io`.
  const deadEnd = containerdDeadEnd(hosts, kubernetes.version);
  if (deadEnd !== undefined && spec.containerd.package === "containerd") {
    const nodes = deadEnd.nodes.map(({ login }) => login.host).join(", ");
    advice.push({
      problem: `The distribution's containerd of ${nodes} cannot run Kubernetes 1.${deadEnd.minorVersion}, and changing it later drains each node.`,
      fix: "set containerd.package: containerd.io before you create the cluster; a mirror must have that package, and no node may have the package containerd (kubeadm-ha/docs/configure/containerd.md)",
    });
  }
  if (advice.length > 0) say(...advice.map((warning) => `warning: ${objectionText(warning)}`));
}

function productionText({ profile, protect }: Spec): string {
  const isHardened = profile === "hardened";
  if (isHardened && protect) return "hardened, and protected from `pulumi destroy`";
  const missing = [
    ...(isHardened ? [] : ["`profile: hardened`"]),
    ...(protect ? [] : ["`protect: true`"]),
  ];
  return `no: that takes ${missing.join(" and ")} (--production)`;
}
