// Translates the options and systemd directives of a user's etcd service into the section `etcd` of a stack file, for `kubeadm-ha adopt`.
// Whatever that section cannot express is reported as a loss.
import { isIPv4 } from "node:net";

import { etcdEnvironment, etcdUnit } from "../../../../components/render/etcd/member";
import type { Tree } from "../../../../config/common/tree";
import { etcdPorts } from "../../../../config/facts/ports";
import { externalEtcd, serverName } from "../../../../config/schema/etcd";
import type { Finding } from "../description";
import type { Member } from "./member";
import type { RunningEtcd } from "./members";
import { listIn } from "./service";

const mib = 1024 * 1024;

/** The numeric settings, each as [etcd's option, etcd's default, the factor from our unit to etcd's]. */
const numericSettings = {
  quotaMib: ["quota-backend-bytes", 2048 * mib, mib],
  heartbeatIntervalMs: ["heartbeat-interval", 100, 1],
  electionTimeoutMs: ["election-timeout", 1000, 1],
} as const;

/** Options that are described elsewhere, that only count at a member's first start, or that do nothing alone. */
const ignoredOptions =
  /^(name|data-dir|config-file|(peer-)?(cert-file|key-file|trusted-ca-file|client-cert-auth)|(listen|advertise)-(client|peer|metrics)-urls|initial-(cluster.*|advertise-peer-urls)|discovery.*|proxy-.*|self-signed-cert-validity|auto-compaction-mode|logger|quota-backend-bytes|heartbeat-interval|election-timeout)$/;

/** Options that work the same beside ours. They become variables of our unit. */
const keptOptions =
  /^(max-(request-bytes|txn-ops|concurrent-streams|snapshots|wals)|cipher-suites|tls-max-version|metrics|log-(level|format)|enable-(pprof|grpc-gateway)|pre-vote|initial-election-tick-advance|backend-(batch-limit|bbolt-freelist-type)|(experimental-)?compaction-batch-limit)$/;

/** Values with which an option is as good as absent. etcd's sample file has most of them. */
const neutralValues = /^(false|0s?|off|default|stderr|stdout)$/;

/** Directives for resources, which our unit takes as they are. */
const resourceDirectives =
  /^Service\.(Limit\w+|CPU\w+|IO\w+|Memory(Min|Low|High|Max|SwapMax)|Nice|OOM\w+|TasksMax|Slice)$/;

/** Directives that our unit replaces with its own, so that dropping them is no loss. */
const replacedDirectives =
  /^(Install\.|Unit\.(Description|Documentation|After|Before|Wants|Conflicts|RequiresMountsFor|StartLimit)|Service\.(Environment|Restart|Timeout|StartLimit|WorkingDirectory|NotifyAccess|PermissionsStartOnly|ReadWritePaths|Standard|Syslog))/;

/** Returns the section `etcd` without its hosts, and the losses. */
export function describeSettings(etcd: RunningEtcd): { settings: Tree; findings: Finding[] } {
  const { version, members } = etcd;
  const common = sharedBy(members, keepableLines);
  const { Environment: variables, ...directives } = directivesOf(common);
  const ours = ourDirectives(version);
  const service = {
    ...Object.fromEntries(
      Object.entries(directives).filter(([name, value]) => ours.get(name) !== value),
    ),
    ...(variables !== undefined && { Environment: variables }),
  };
  const names = [...new Set(members.flatMap((member) => extraServerNames(member, members)))].sort();
  const serverNames = names.filter((name) => serverName.safeParse(name).success);
  const highest = Object.entries(numericSettings).flatMap(([key, number]) => {
    const value = Math.max(...members.map((member) => numberOf(member, number)));
    const usual = externalEtcd.shape[key as keyof typeof numericSettings].parse(undefined);
    return value === usual ? [] : [[key, value] as const];
  });
  return {
    settings: {
      topology: "external",
      version,
      ...Object.fromEntries(highest),
      ...(members.length === 1 && { allowSingle: true }),
      ...(Object.keys(service).length > 0 && { service }),
      ...(serverNames.length > 0 && { certificates: { serverNames } }),
    },
    findings: members.flatMap((member) => lossesOf(member, etcd, common)),
  };
}

function numberOf(
  { service }: Member,
  [option, usual, unit]: readonly [string, number, number],
): number {
  const given = Number(service.options.get(option));
  return Math.ceil((given > 0 ? given : usual) / unit);
}

/** The lines `NAME=VALUE` of a member that the setting `etcd.service` could keep, by the name of the option, variable or directive. */
function keepableLines({ service }: Member): ReadonlyMap<string, string> {
  const variables = [
    ...[...service.options]
      .filter(([option]) => keptOptions.test(option))
      .map(([option, value]) => [option, `${variableOf(option)}=${value}`] as const),
    ...service.runtime.map((line) => [line.replace(/=.*/, ""), line] as const),
  ];
  return new Map([
    // systemd would interpret other characters.
    ...variables.filter(([, line]) => /^[\w=,.-]+$/.test(line)),
    ...[...service.directives]
      .filter(([name]) => resourceDirectives.test(name))
      .map(([name, value]) => [name, `${name.replace("Service.", "")}=${value}`] as const),
  ]);
}

function variableOf(option: string): string {
  return `ETCD_${option.toUpperCase().replaceAll("-", "_")}`;
}

function sharedBy(
  members: readonly Member[],
  entriesOf: (member: Member) => ReadonlyMap<string, string>,
): ReadonlyMap<string, string> {
  const [first = [], ...others] = members.map(entriesOf);
  return new Map(
    [...first].filter(([name, value]) => others.every((entries) => entries.get(name) === value)),
  );
}

function directivesOf(common: ReadonlyMap<string, string>): Record<string, string> {
  const lines = (areDirectives: boolean): string[] =>
    [...common].flatMap(([name, line]) =>
      resourceDirectives.test(name) === areDirectives ? [line] : [],
    );
  const variables = lines(false).sort().join(" ");
  return {
    ...Object.fromEntries(assignmentsIn(lines(true).join("\n"))),
    ...(variables !== "" && { Environment: variables }),
  };
}

function ourDirectives(version: string): ReadonlyMap<string, string> {
  return assignmentsIn(etcdUnit({ version, service: {} }));
}

function assignmentsIn(text: string): ReadonlyMap<string, string> {
  return new Map(
    [...text.matchAll(/^(\w+)=(.*)$/gm)].map(([, name = "", value = ""]) => [name, value]),
  );
}

/** The names in a member's server certificate that ours would lack. Other members' names do not count, nor IPv6, which we do not serve. */
function extraServerNames({ server }: Member, members: readonly Member[]): string[] {
  const ours = [
    "localhost",
    "127.0.0.1",
    ...members.flatMap(({ host }) => [host.name, host.address]),
  ];
  return [...(server.subjectAltName ?? "").matchAll(/(?:^|, )(DNS|IP Address):([^,]+)/g)]
    .flatMap(([, kind, name = ""]) => (kind === "DNS" || isIPv4(name) ? [name.toLowerCase()] : []))
    .filter((name) => !ours.includes(name));
}

/** Reports what a member loses. Values may be secret, so only names are shown. */
function lossesOf(
  member: Member,
  { version, members }: RunningEtcd,
  common: ReadonlyMap<string, string>,
): Finding[] {
  const { host, service } = member;
  const loss = (names: readonly string[], what: string, fix: string): Finding[] =>
    names.length === 0
      ? []
      : [{ kind: "loss", hosts: [host.name], what: `${what}: ${names.join(", ")}`, fix }];
  const anyNumbers = { quotaMib: 0, heartbeatIntervalMs: 0, electionTimeoutMs: 0 };
  const ourVariables = assignmentsIn(
    etcdEnvironment({ ...host, ...anyNumbers, version, isMonitored: false }),
  );
  const keepable = keepableLines(member);
  const options = [...service.options]
    .filter(([option]) => !ignoredOptions.test(option) && !keepable.has(option))
    .filter(
      ([option, value]) =>
        !neutralValues.test(value) && ourVariables.get(variableOf(option)) !== value,
    )
    .map(([option]) => option);
  const ourUnit = ourDirectives(version);
  const directives = [...service.directives.keys()].filter(
    (name) =>
      !replacedDirectives.test(name) &&
      !keepable.has(name) &&
      !ourUnit.has(name.replace("Service.", "")),
  );
  const belowHighest = Object.values(numericSettings)
    .filter((number) => members.some((other) => numberOf(other, number) > numberOf(member, number)))
    .map(([option]) => option);
  return [
    ...loss(
      [...options, ...directives],
      "our etcd service does not keep these settings",
      "do without them; or add directives, or variables as Environment, to etcd.service, where ours have precedence",
    ),
    ...loss(
      [...keepable.keys(), ...belowHighest].filter((name) => !common.has(name)),
      "all members of etcd get the same settings, and these differ between them",
      "make them equal; otherwise the highest quota and timeouts count, and the others are dropped",
    ),
    ...loss(
      droppedUrls(member),
      `etcd will only serve at its address and at 127.0.0.1, with its metrics at port ${etcdPorts.metrics}, and no longer at`,
      "move the clients there; the setting monitoring opens the metrics to other hosts",
    ),
    ...loss(
      extraServerNames(member, members).filter((name) => !serverName.safeParse(name).success),
      "etcd's new certificate cannot have these names",
      "give the clients that use them other ones",
    ),
  ];
}

/** The URLs at which a member listens now, and at which our service will not. */
function droppedUrls({ host, service }: Member): string[] {
  const ours = [
    ...[host.address, "127.0.0.1"].map((address) => `https://${address}:${etcdPorts.clients}`),
    `http://127.0.0.1:${etcdPorts.metrics}`,
  ];
  return ["listen-client-urls", "listen-metrics-urls"]
    .flatMap((option) => listIn(service, option))
    .flatMap((url) =>
      url.includes("//0.0.0.0:")
        ? service.addresses.filter(isIPv4).map((address) => url.replace("0.0.0.0", address))
        : [url.replace("//localhost:", "//127.0.0.1:")],
    )
    .filter((url) => !ours.includes(url));
}
