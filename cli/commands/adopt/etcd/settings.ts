// Translates the options and systemd directives of a user's etcd service into the section `etcd` of a stack file, for `kubeadm-ha adopt`.
// For example, `--quota-backend-bytes` becomes `quotaMib`, `--max-request-bytes` becomes a variable in `service.Environment`, and the
// directive `Nice` becomes `service.Nice`. Whatever the section cannot express is reported to the user as a loss. "Our unit" is the systemd
// unit that kubeadm-ha installs in place of the user's. A member's `service` describes the user's unit.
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

/** An option of etcd for which the section `etcd` has a number. */
interface NumericOption {
  readonly option: string;
  readonly etcdDefault: number;
  /** How many of etcd's units are one unit of the setting. */
  readonly unit: number;
}

const numericSettings = {
  quotaMib: { option: "quota-backend-bytes", etcdDefault: 2048 * mib, unit: mib },
  heartbeatIntervalMs: { option: "heartbeat-interval", etcdDefault: 100, unit: 1 },
  electionTimeoutMs: { option: "election-timeout", etcdDefault: 1000, unit: 1 },
} satisfies Record<string, NumericOption>;

/** Options that are no loss here: other code handles them, they only count at a member's first start, or they do nothing alone. */
const ignoredOptions =
  /^(name|data-dir|config-file|(peer-)?(cert-file|key-file|trusted-ca-file|client-cert-auth)|(listen|advertise)-(client|peer|metrics)-urls|initial-(cluster.*|advertise-peer-urls)|discovery.*|proxy-.*|self-signed-cert-validity|auto-compaction-mode|logger|quota-backend-bytes|heartbeat-interval|election-timeout)$/;

/** Options that do not conflict with the options that we set. They are kept, as environment variables of our unit. */
const keptOptions =
  /^(max-(request-bytes|txn-ops|concurrent-streams|snapshots|wals)|cipher-suites|tls-max-version|metrics|log-(level|format)|enable-(pprof|grpc-gateway)|pre-vote|initial-election-tick-advance|backend-(batch-limit|bbolt-freelist-type)|(experimental-)?compaction-batch-limit)$/;

/** Values with which an option is as good as absent. etcd's sample file has most of them. */
const neutralValues = /^(false|0s?|off|default|stderr|stdout)$/;

/** Directives about limits, CPU, I/O and memory, which our unit takes as they are. */
const resourceDirectives =
  /^Service\.(Limit\w+|CPU\w+|IO\w+|Memory(Min|Low|High|Max|SwapMax)|Nice|OOM\w+|TasksMax|Slice)$/;

/** Directives that our unit replaces with its own, so that dropping them is no loss. */
const replacedDirectives =
  /^(Install\.|Unit\.(Description|Documentation|After|Before|Wants|Conflicts|ConditionPathExists|RequiresMountsFor|StartLimit)|Service\.(Environment|Restart|Timeout|StartLimit|WorkingDirectory|NotifyAccess|PermissionsStartOnly|ReadWritePaths|Standard|Syslog))/;

/** Returns the section `etcd` without its hosts, and the losses. */
export function describeSettings(etcd: RunningEtcd): { settings: Tree; findings: Finding[] } {
  const { version, members } = etcd;
  // The stack file has one `etcd.service` for all members, so only what they share can be kept.
  const sharedLines = sharedBy(members, keepableLines);
  const service = serviceSetting(sharedLines, version);
  const names = [...new Set(members.flatMap((member) => extraServerNames(member, members)))].sort();
  // These names go into the members' new certificates. A name that the schema refuses is reported as a loss.
  const serverNames = names.filter((name) => serverName.safeParse(name).success);
  return {
    settings: {
      topology: "external",
      version,
      ...highestNumbers(members),
      ...(members.length === 1 && { allowSingle: true }),
      ...(Object.keys(service).length > 0 && { service }),
      ...(serverNames.length > 0 && { certificates: { serverNames } }),
    },
    findings: members.flatMap((member) => lossesOf(member, etcd, sharedLines)),
  };
}

/**
 * Builds `etcd.service` from the lines that all members share. Directives that our unit has with the same value are left out. All variables
 * go into the one directive `Environment`.
 */
function serviceSetting(sharedLines: ReadonlyMap<string, string>, version: string): Tree {
  const directiveLines: string[] = [];
  const variableLines: string[] = [];
  for (const [name, line] of sharedLines) {
    if (resourceDirectives.test(name)) directiveLines.push(line);
    else variableLines.push(line);
  }
  const ours = ourDirectives(version);
  const directives = [...assignmentsIn(directiveLines.join("\n"))];
  return {
    ...Object.fromEntries(directives.filter(([name, value]) => ours.get(name) !== value)),
    ...(variableLines.length > 0 && { Environment: variableLines.sort().join(" ") }),
  };
}

/** Returns the highest value that a member has for each numeric setting, unless that value is the setting's default. */
function highestNumbers(members: readonly Member[]): Tree {
  const entries = Object.entries(numericSettings).flatMap(([key, numeric]) => {
    const highest = Math.max(...members.map((member) => numberOf(member, numeric)));
    // Parsing `undefined` makes the stack file's schema return its default.
    const ourDefault = externalEtcd.shape[key as keyof typeof numericSettings].parse(undefined);
    return highest === ourDefault ? [] : [[key, highest] as const];
  });
  return Object.fromEntries(entries);
}

/** A member's value of an option, in the unit of our setting. */
function numberOf({ service }: Member, { option, etcdDefault, unit }: NumericOption): number {
  // A missing option, or 0, means etcd's default.
  const given = Number(service.options.get(option));
  return Math.ceil((given > 0 ? given : etcdDefault) / unit);
}

/**
 * The lines `NAME=VALUE` of a member that the setting `etcd.service` could keep, by the name of the option, variable or directive.
 * For example, "log-level" maps to "ETCD_LOG_LEVEL=warn", "GOGC" to "GOGC=50", and "Service.Nice" to "Nice=-5".
 */
function keepableLines({ service }: Member): ReadonlyMap<string, string> {
  const variables = [
    ...[...service.options]
      .filter(([option]) => keptOptions.test(option))
      .map(([option, value]) => [option, `${variableOf(option)}=${value}`] as const),
    ...service.runtime.map((line) => [line.replace(/=.*/, ""), line] as const),
  ];
  return new Map([
    // A variable with any other character is not kept, because systemd might interpret that character in the directive `Environment`.
    ...variables.filter(([, line]) => /^[\w=,.-]+$/.test(line)),
    ...[...service.directives]
      .filter(([name]) => resourceDirectives.test(name))
      .map(([name, value]) => [name, `${name.replace("Service.", "")}=${value}`] as const),
  ]);
}

function variableOf(option: string): string {
  return `ETCD_${option.toUpperCase().replaceAll("-", "_")}`;
}

/** The entries that all members have, with the same value. */
function sharedBy(
  members: readonly Member[],
  entriesOf: (member: Member) => ReadonlyMap<string, string>,
): ReadonlyMap<string, string> {
  const [first = [], ...others] = members.map(entriesOf);
  return new Map(
    [...first].filter(([name, value]) => others.every((entries) => entries.get(name) === value)),
  );
}

/** The directives of the unit that kubeadm-ha installs, without any of the user's settings. */
function ourDirectives(version: string): ReadonlyMap<string, string> {
  return assignmentsIn(etcdUnit({ version, service: {} }));
}

function assignmentsIn(text: string): ReadonlyMap<string, string> {
  return new Map(
    [...text.matchAll(/^(\w+)=(.*)$/gm)].map(([, name = "", value = ""]) => [name, value]),
  );
}

/**
 * The names in a member's server certificate that our new certificate would lack. The members' own names and addresses do not count, and
 * neither do IPv6 addresses, because our etcd does not serve IPv6.
 */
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
  sharedLines: ReadonlyMap<string, string>,
): Finding[] {
  const { host } = member;
  const lossIfAny = (names: readonly string[], problem: string, fix: string): Finding[] =>
    names.length === 0
      ? []
      : [{ kind: "loss", hosts: [host.name], problem: `${problem}: ${names.join(", ")}`, fix }];
  const keepable = keepableLines(member);
  const belowHighest = Object.values(numericSettings)
    .filter((numeric) =>
      members.some((other) => numberOf(other, numeric) > numberOf(member, numeric)),
    )
    .map(({ option }) => option);
  const notShared = [...keepable.keys()].filter((name) => !sharedLines.has(name));
  return [
    ...lossIfAny(
      [...lostOptions(member, version, keepable), ...lostDirectives(member, version, keepable)],
      "our etcd service does not keep these settings",
      "do without them; or add directives, or variables as Environment, to etcd.service, where ours have precedence",
    ),
    ...lossIfAny(
      [...notShared, ...belowHighest],
      "all members of etcd get the same settings, and these differ between them",
      "make them equal; otherwise the highest quota and timeouts count, and the others are dropped",
    ),
    ...lossIfAny(
      droppedUrls(member),
      `etcd will only serve at its address and at 127.0.0.1, with its metrics at port ${etcdPorts.metrics}, and no longer at`,
      "move the clients there; the setting monitoring opens the metrics to other hosts",
    ),
    ...lossIfAny(
      extraServerNames(member, members).filter((name) => !serverName.safeParse(name).success),
      "etcd's new certificate cannot have these names",
      "give the clients that use them other ones",
    ),
  ];
}

/** The member's options that have an effect, and that our service neither keeps nor sets to the same value. */
function lostOptions(
  { host, service }: Member,
  version: string,
  keepable: ReadonlyMap<string, string>,
): string[] {
  // `etcdEnvironment` requires these numbers. Any values do, because the numeric options are among the `ignoredOptions`.
  const anyNumbers = { quotaMib: 0, heartbeatIntervalMs: 0, electionTimeoutMs: 0 };
  const ourVariables = assignmentsIn(
    etcdEnvironment({ ...host, ...anyNumbers, version, isMonitored: false }),
  );
  return [...service.options]
    .filter(([option]) => !ignoredOptions.test(option) && !keepable.has(option))
    .filter(([, value]) => !neutralValues.test(value))
    .filter(([option, value]) => ourVariables.get(variableOf(option)) !== value)
    .map(([option]) => option);
}

/** The directives of the member's unit that our unit neither keeps nor replaces. */
function lostDirectives(
  { service }: Member,
  version: string,
  keepable: ReadonlyMap<string, string>,
): string[] {
  const ourUnit = ourDirectives(version);
  return [...service.directives.keys()].filter(
    (name) =>
      !replacedDirectives.test(name) &&
      !keepable.has(name) &&
      !ourUnit.has(name.replace("Service.", "")),
  );
}

/** The URLs at which a member listens now, and at which our service will not. */
function droppedUrls({ host, service }: Member): string[] {
  const ours = [
    ...[host.address, "127.0.0.1"].map((address) => `https://${address}:${etcdPorts.clients}`),
    `http://127.0.0.1:${etcdPorts.metrics}`,
  ];
  // Before the comparison, 0.0.0.0 is expanded to each IPv4 address of the host, and localhost becomes 127.0.0.1.
  return ["listen-client-urls", "listen-metrics-urls"]
    .flatMap((option) => listIn(service, option))
    .flatMap((url) =>
      url.includes("//0.0.0.0:")
        ? service.addresses.filter(isIPv4).map((address) => url.replace("0.0.0.0", address))
        : [url.replace("//localhost:", "//127.0.0.1:")],
    )
    .filter((url) => !ours.includes(url));
}
