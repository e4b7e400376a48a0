// Finds the machines that run although the stack file has given them up with `gone: true`. Such a machine may serve an old copy of the
// cluster. No run updates its scripts, so it is only asked for what every release can tell.
import { Failure, type FailureCode } from "../../../config/common/failure";
import { hostsOf, managedLoadBalancerOf, type HostEntry } from "../../../config/facts/topology";
import type { StackSettings } from "../../../config/settings/stackSettings";
import { sshServerOf } from "../../../config/sources/logins";
import type { StackHosts } from "../hosts/stackHosts";
import { isSlowHost } from "./cluster";
import { askForPart } from "./observe";

/** A host with `gone: true`. */
export interface GoneHost {
  readonly name: string;
  readonly role: HostEntry["role"];
  /** `off` also stands for a machine that was erased, or that refuses the stack's key. */
  readonly state: "off" | "runs" | "stood-down";
  readonly hasVirtualIp: boolean;
}

/** In milliseconds: how much longer than the other hosts a machine may take to accept the login, and how long it may then take to answer. */
const limits = { login: 500, answer: 8000 };

/** These failures show no machine of the stack. After any other, the login has worked, and our scripts are there. */
const absenceCodes: readonly (FailureCode | undefined)[] = [
  "unreachable",
  "silent",
  "login-failed",
  "not-installed",
];

/** Adds the logins of the hosts with `gone: true`, which the state lacks if a program passes the settings as arguments. */
export function withGoneLogins(settings: StackSettings): StackSettings {
  const { ssh } = settings.spec;
  const logins = settings.lostHosts.map(({ host }) => {
    const login = { user: host.ssh?.user ?? ssh.user, hostKey: host.ssh?.hostKey };
    return [host.name, { ...sshServerOf(ssh, host), ...login }] as const;
  });
  return { ...settings, logins: new Map([...logins, ...settings.logins]) };
}

/** Asks each host with `gone: true`. @param others ends when the other hosts have answered, and so limits the wait for a dead machine. */
export function goneHostsOf(
  { spec, lostHosts }: Pick<StackSettings, "spec" | "lostHosts">,
  hosts: Pick<StackHosts, "run">,
  others: Promise<unknown>,
): Promise<GoneHost[]> {
  const loginLimit = new AbortController();
  const endSoon = (): void => void setTimeout(() => loginLimit.abort(), limits.login).unref();
  others.then(endSoon, endSoon);
  const values = { VIRTUAL_IP: managedLoadBalancerOf(spec)?.virtualIp ?? "" };
  const examine = async ({ host, role }: HostEntry): Promise<GoneHost> => {
    const off = { name: host.name, role, state: "off", hasVirtualIp: false } as const;
    // A successor at the same address would answer in its place.
    if (hostsOf(spec).some(({ address }) => address === host.address)) return off;
    const ask = (limit: AbortSignal): ReturnType<typeof askForPart> =>
      askForPart(hosts, host, "load-balancer", limit, values);
    const first = await ask(loginLimit.signal);
    if (first instanceof Failure && absenceCodes.includes(first.code)) return off;
    const answer = isSlowHost(first) ? await ask(AbortSignal.timeout(limits.answer)) : first;
    const { stoodDown, loadBalancer } = answer instanceof Failure ? {} : answer;
    const hasVirtualIp = loadBalancer?.virtualIp === true;
    return { ...off, state: stoodDown && !hasVirtualIp ? "stood-down" : "runs", hasVirtualIp };
  };
  return Promise.all(lostHosts.map(examine));
}
