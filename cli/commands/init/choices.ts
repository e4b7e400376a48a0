// The main questions of `kubeadm-ha init`: the version of Kubernetes, the hosts' roles, and the load balancer. A question is only asked if
// no option has answered it.
import { Failure } from "../../../config/common/failure";
import { kubernetes } from "../../../config/schema/kubernetes";
import { hostOrAddress, machineAddress } from "../../../config/schema/values";
import type { Overrides } from "../../shared/setup/overrides";
import { podNetworkFor } from "../../shared/setup/proposedNetwork";
import { checkOf, type AnswerCheck, type Questions } from "../../shared/setup/questions";
import type { SurveyedHost } from "../../shared/setup/survey";
import { parseTarget, targetIn, type Target, type WantedHost } from "../../shared/setup/target";
import { knownProposal, upstreamProposal } from "../../shared/versions/proposal";
import { containerdCanRun } from "./containerd";
import type { InitOptions } from "./options";

/** Copies the options that stand for settings, such as --virtual-ip, into `overrides`. */
export function addOptions(options: InitOptions, overrides: Overrides): void {
  const { kubernetesVersion, virtualIp, existingLoadBalancer } = options;
  if (kubernetesVersion !== undefined) setVersion(kubernetesVersion, overrides);
  if (options.podNetwork !== undefined) overrides.set("network.cni.plugin", options.podNetwork);
  if (virtualIp !== undefined) overrides.set("loadBalancer.virtualIp", virtualIp);
  if (existingLoadBalancer !== undefined) setExistingLoadBalancer(existingLoadBalancer, overrides);
  // `get` validates a value, so that a mistyped one fails now, and not only after the logins.
  overrides.get("kubernetes.version", kubernetes.shape.version);
  overrides.get("loadBalancer.virtualIp", machineAddress);
}

/** Asks for the Kubernetes version, unless the user has chosen one. The proposal depends on the pod network, and so on the hosts. */
export async function chooseVersion(
  questions: Questions,
  overrides: Overrides,
  hosts: readonly SurveyedHost[],
): Promise<void> {
  if (overrides.has("kubernetes.version")) return;
  // A site with a mirror may have no internet access, so it gets a release that kubeadm-ha knows. Others get the newest patch release.
  const propose = overrides.has("mirror.apt") ? knownProposal : upstreamProposal;
  const proposal = await propose(podNetworkFor(hosts, overrides), new Date(), (release) =>
    containerdCanRun(hosts, release, overrides),
  );
  const version = await questions.text(
    {
      message: "Which Kubernetes version?",
      flag: "--kubernetes-version VERSION",
      proposal,
    },
    (answer) => checkOf(kubernetes.shape.version)(answer.replace(/^v/, "")),
  );
  // Without a terminal there is no answer. `init` then stops with a list of the missing options, so the proposal only stands in.
  setVersion(version ?? proposal, overrides);
}

/**
 * Makes the first hosts control plane nodes, and the others workers. With fewer than two workers, the control plane nodes also run the
 * users' pods, so that pods have another node if one fails.
 *
 * @param wanted the number of control plane nodes, if the user has chosen it.
 */
export async function chooseRoles(
  questions: Questions,
  targets: readonly Target[],
  wanted: number | undefined,
): Promise<WantedHost[]> {
  const hostCount = targets.length;
  if (wanted !== undefined && wanted > hostCount) {
    throw new Failure(
      `--control-planes ${wanted} needs ${wanted} hosts, and there are ${hostCount}`,
    );
  }
  const count = wanted ?? (hostCount < 3 ? 1 : await askForControlPlanes(questions, hostCount));
  return targets.map((target, i) =>
    i < count
      ? { target, role: "control-plane", schedulable: hostCount - count < 2 }
      : { target, role: "worker" },
  );
}

async function askForControlPlanes(questions: Questions, hostCount: number): Promise<number> {
  const label = (count: number): string => {
    // etcd keeps its quorum as long as fewer than half of its members have failed.
    const tolerated = count === 1 ? "none" : (count - 1) / 2;
    return `${count}, of which ${tolerated} may fail; workers: ${hostCount - count}`;
  };
  const counts = [1, 3, 5, 7].filter((count) => count <= hostCount);
  const answer = await questions.select(
    { message: "How many control planes?", flag: "--control-planes COUNT", proposal: "3" },
    Object.fromEntries(counts.map((count) => [count, label(count)])),
  );
  return Number(answer);
}

/**
 * Asks how clients reach the API. The question is skipped if an endpoint or a virtual IP is set, or if there is only one load balancer.
 *
 * @param dedicatedHosts the load balancer hosts that the user has named.
 * @returns the dedicated load balancer hosts: `dedicatedHosts`, or the host that the user names in the answer.
 */
export async function chooseLoadBalancer(
  questions: Questions,
  overrides: Overrides,
  controlPlanes: number,
  dedicatedHosts: readonly Target[],
): Promise<readonly Target[]> {
  const isDecided = ["endpoint", "loadBalancer.endpoint", "loadBalancer.virtualIp"].some((path) =>
    overrides.has(path),
  );
  // The load balancer runs on the dedicated hosts, or else on the control plane nodes. A single such host is itself the endpoint.
  const balancerCount = dedicatedHosts.length > 0 ? dedicatedHosts.length : controlPlanes;
  if (isDecided || balancerCount === 1) return dedicatedHosts;
  const flag = "--virtual-ip ADDRESS";
  const kinds = {
    virtual: "a virtual IP that moves between the control planes (not in most clouds)",
    existing: "a load balancer that you already have",
    host: "HAProxy on a further host; the API is down when that host is",
  };
  const anyOfTheFlags = `${flag}, --existing-load-balancer ADDRESS or --load-balancer-host HOST`;
  // Several dedicated hosts can only share an endpoint through a virtual IP, so there is nothing to choose.
  const kind =
    dedicatedHosts.length > 0
      ? "virtual"
      : await questions.select(
          { message: "How do clients reach the API?", flag: anyOfTheFlags },
          kinds,
        );
  const isTarget: AnswerCheck = (answer) => (targetIn(answer) ? undefined : "not a host");
  if (kind === "virtual") {
    const message = "Which free address in the hosts' network is the virtual IP?";
    const address = await questions.text({ message, flag }, checkOf(machineAddress));
    overrides.set("loadBalancer.virtualIp", address);
  } else if (kind === "existing") {
    const message = "What is its ADDRESS[:PORT]?";
    setExistingLoadBalancer(
      (await questions.text({ message, flag: anyOfTheFlags }, isTarget)) ?? "",
      overrides,
    );
  } else if (kind === "host") {
    const message = "Which host, as [USER@]ADDRESS[:PORT]?";
    return [parseTarget((await questions.text({ message, flag: anyOfTheFlags }, isTarget)) ?? "")];
  }
  return dedicatedHosts;
}

function setVersion(version: string, overrides: Overrides): void {
  overrides.set("kubernetes.version", version.replace(/^v/, ""));
}

function setExistingLoadBalancer(text: string, overrides: Overrides): void {
  // A URL such as https://api.example.com:6443/ is accepted too. `targetIn` also accepts a leading `USER@`, which is refused here.
  const target = targetIn(text.replace(/^https:\/\/|\/$/g, "").toLowerCase());
  if (target?.user !== undefined || !hostOrAddress.safeParse(target?.host).success) {
    throw new Failure(`${JSON.stringify(text)} is not the address of a load balancer`, {
      fix: "write ADDRESS[:PORT], such as api.example.com:6443",
    });
  }
  const port = target?.port === undefined ? {} : { port: target.port };
  overrides.set("loadBalancer", { kind: "existing", endpoint: target?.host, ...port });
}
