// Translates a node's containerd configuration into `containerd.settings`, for `kubeadm-ha adopt`. The first `pulumi up` replaces
// config.toml with ours, so whatever differs from ours must become a setting, or be reported. The node's drop-ins in conf.d stay.
import { isDeepStrictEqual } from "node:util";

import {
  containerd2Config,
  containerdConfig,
  registryConfigPath,
  sandboxImagePlaceholder,
} from "../../../../components/render/kubernetes/containerd";
import { kubeadmImages } from "../../../../config/facts/kubeadmImages";
import { shellLine } from "../../../shared/terminal/commandFor";
import type { Finding } from "../description";
import { loss, findingIfAny, note, obstacle } from "../findings";
import { whileDrained } from "../fixes";
import type { FoundCluster } from "../foundCluster";
import { readDump, tomlTree, type ContainerdDump } from "./containerdDump";
import { filesIn, linesOf, type Inventory } from "./inventory";
import {
  isAmong,
  isAt,
  isZero,
  leafPathOf,
  treeOf,
  type Leaf,
  type ProgramSettings,
} from "./leaves";

const configFile = "/etc/containerd/config.toml";
const dropInDirectory = "/etc/containerd/conf.d";
const systemdCgroupKey = "containerd.runtimes.runc.options.SystemdCgroup";
const moveToDropInFix = `move them to a file in ${dropInDirectory} that begins with the same version line`;

/** The old way to configure registries. containerd refuses these sections beside `registry.config_path`, which we set. */
const registrySections = ["mirrors", "configs", "auths"].map((key) => `registry.${key}`);

/** What `adopt` has learned about a node's containerd. */
export interface Containerd extends ProgramSettings {
  /** The settings of {@link registrySections}, which may have passwords. */
  readonly registryLeaves: readonly Leaf[];
  /** Whether containerd reads the files of registries from the directory that kubeadm-ha uses. */
  readonly readsOurRegistryDirectory: boolean;
}

/** Returns the settings with which our configuration means the same as this node's. Settings of its drop-ins are left out. */
export function readContainerd(inventory: Inventory, cluster: FoundCluster): Containerd {
  // The node prints three dumps: with its present config.toml, with no settings at all, and with only its drop-ins.
  const dumpOf = (name: string): ContainerdDump | undefined =>
    readDump(inventory.part(`containerd-${name}`));
  const now = dumpOf("now");
  const defaults = dumpOf("defaults");
  // This dump is missing if the drop-ins cannot be read beside our file. `dropInObstacles` then says why.
  const withDropIns = dumpOf("drop-ins");
  if (now === undefined || defaults === undefined) {
    const unreadable = obstacle(
      `containerd is missing, or cannot read ${configFile} or what that imports`,
      "`containerd config dump` on the host says why",
    );
    return {
      leaves: [],
      remarks: [unreadable],
      registryLeaves: [],
      readsOurRegistryDirectory: false,
    };
  }

  // A setting is custom if it comes neither from containerd's defaults, nor from our own file, nor from a drop-in.
  const fromDropIns = withDropIns
    ? [...nonDefault(withDropIns.cri, defaults.cri), ...nonDefaultOutsideCri(withDropIns, defaults)]
    : [];
  const ourSettings = readDump(containerdConfig({}))?.cri ?? [];
  const ourSettingsOverDefaults = [
    ...defaults.cri.filter((leaf) => !hasLeafAtSamePath(ourSettings, leaf)),
    ...ourSettings,
  ];
  const custom = now.cri.filter(
    (leaf) => !isAmong(leaf, ourSettingsOverDefaults) && !isAmong(leaf, fromDropIns),
  );

  // Most custom settings are copied as they are. Registries, secrets and three further keys are handled separately.
  const isOfRegistries = (leaf: Leaf): boolean =>
    registrySections.some((section) => isAt(leaf, section));
  const pauseImage = pauseImageSettingsOf(now, defaults, cluster);
  const registryDirectory = registryDirectoryOf(inventory, now, now.cri.some(isOfRegistries));
  const separatelyHandled = ["sandbox_image", "registry.config_path", systemdCgroupKey];
  const copied = custom.filter(
    (leaf) =>
      !isOfRegistries(leaf) && !isSecret(leaf) && !separatelyHandled.includes(leafPathOf(leaf)),
  );
  const customOutsideCri = nonDefaultOutsideCri(now, defaults).filter(
    (leaf) => !isAmong(leaf, fromDropIns),
  );
  return {
    leaves: [...copied, ...pauseImage.leaves, ...registryDirectory.leaves],
    registryLeaves: custom.filter(isOfRegistries),
    readsOurRegistryDirectory: registryDirectory.isOurs,
    remarks: [
      ...serviceRemarks(inventory, now),
      ...dropInRemarks(inventory, now, fromDropIns),
      ...remarksOutsideCri(inventory, customOutsideCri),
      ...findingIfAny(custom.filter(isSecret).map(leafPathOf), (list) =>
        loss(
          `containerd's ${list} ends: it may be secret, and the stack file is not`,
          `move it to the registry's hosts.toml in ${registryConfigPath}`,
        ),
      ),
      ...pauseImage.remarks,
      ...registryDirectory.remarks,
    ],
  };
}

/** Asks the node whether `pulumi up` would accept its drop-ins beside our configuration with these settings. */
export async function dropInObstacles(
  inventory: Inventory,
  leaves: readonly Leaf[],
  cluster: FoundCluster,
): Promise<Finding[]> {
  // Without drop-ins there is nothing to try. Otherwise the node gets our file twice: for containerd 1, and for containerd 2.
  if (filesIn(inventory, dropInDirectory).length === 0) return [];
  const rendered = (config: typeof containerdConfig): string =>
    config(treeOf(leaves)).replace(sandboxImagePlaceholder, () => pauseImageOf(cluster));
  const parameters = {
    CONTAINERD_CONFIG: rendered(containerdConfig),
    CONTAINERD_2_CONFIG: rendered(containerd2Config),
  };
  const complaint = (await inventory.host.inspect("try-drop-ins", parameters)).trim();
  const fix = `correct that file, or move its settings to ${configFile}; then restart containerd`;
  return complaint === "" ? [] : [obstacle(complaint, fix)];
}

/** The node's pause image after the takeover. */
export function sandboxImageOf({ leaves }: Containerd, cluster: FoundCluster): string {
  const image = valueIn(leaves, "sandbox_image");
  return typeof image === "string" ? image : pauseImageOf(cluster);
}

function hasLeafAtSamePath(leaves: readonly Leaf[], { keys }: Leaf): boolean {
  return leaves.some((leaf) => isDeepStrictEqual(leaf.keys, keys));
}

function valueIn(leaves: readonly Leaf[], path: string): unknown {
  return leaves.find((leaf) => leafPathOf(leaf) === path)?.value;
}

/** The leaves that differ from the defaults. A key that the defaults lack only counts if its value is not a zero value, such as "". */
function nonDefault(leaves: readonly Leaf[], defaults: readonly Leaf[]): Leaf[] {
  return leaves.filter(
    (leaf) =>
      !isAmong(leaf, defaults) && (hasLeafAtSamePath(defaults, leaf) || !isZero(leaf.value)),
  );
}

/** Like `nonDefault`, for the leaves outside the CRI plugin. It skips plugins that this containerd lacks: their settings have no effect. */
function nonDefaultOutsideCri({ others }: ContainerdDump, defaults: ContainerdDump): Leaf[] {
  return nonDefault(others, defaults.others).filter(
    ({ keys: [top, plugin] }) =>
      top !== "plugins" || defaults.others.some(({ keys }) => keys[1] === plugin),
  );
}

/** Whether a setting is an HTTP header for registries, which may have a token. Only User-Agent is known to be harmless. */
function isSecret(leaf: Leaf): boolean {
  return isAt(leaf, "registry.headers") && !/^user-agent$/i.test(leaf.keys[2] ?? "");
}

function pauseImageOf({ version, configuration }: FoundCluster): string {
  // Without etcd's image, the pause image is the last of kubeadm's images.
  return kubeadmImages(version, configuration, { withEtcd: false }).at(-1) ?? "";
}

/** Keeps a custom pause image (`sandbox_image`). Another tag of kubeadm's image is dropped, or that tag would outlast all upgrades. */
function pauseImageSettingsOf(
  now: ContainerdDump,
  defaults: ContainerdDump,
  cluster: FoundCluster,
): ProgramSettings {
  const image = String(valueIn(now.cri, "sandbox_image"));
  const wanted = pauseImageOf(cluster);
  if (image === wanted) return { leaves: [], remarks: [] };
  // The image is usual if it is containerd's default, or kubeadm's image with any tag.
  const isUsual =
    image === valueIn(defaults.cri, "sandbox_image") ||
    image.startsWith(wanted.replace(/[^:]*$/, ""));
  return isUsual
    ? { leaves: [], remarks: [note(`new pods get kubeadm's pause image in place of ${image}`)] }
    : { leaves: [{ keys: ["sandbox_image"], value: image }], remarks: [] };
}

/**
 * Checks the directories in which containerd looks for the files of registries (`registry.config_path`).
 *
 * @param hasOldSections whether the node configures registries in the old way, with {@link registrySections}.
 * @returns also `isOurs`: whether containerd in effect reads only kubeadm-ha's directory, `registryConfigPath`.
 */
function registryDirectoryOf(
  inventory: Inventory,
  now: ContainerdDump,
  hasOldSections: boolean,
): ProgramSettings & { readonly isOurs: boolean } {
  const docker = "/etc/docker/certs.d";
  const bothDirectories = `${registryConfigPath}:${docker}`;
  const given = valueIn(now.cri, "registry.config_path");
  // Without the setting, containerd 2 (`isSplit`) reads both directories, unless the older sections configure the registries.
  const defaultPath = now.isSplit && !hasOldSections ? bothDirectories : "";
  const path = typeof given === "string" ? given : defaultPath;
  const isOurs =
    path.replace(/\/$/, "") === registryConfigPath ||
    (path === bothDirectories && filesIn(inventory, docker).length === 0);
  if (isOurs) return { leaves: [], remarks: [], isOurs };
  // containerd reads no directory now. Our configuration names one, so any forgotten files in it would take effect.
  if (path === "") {
    const remarks = findingIfAny(filesIn(inventory, registryConfigPath), (list) =>
      loss(
        `containerd ignores ${list}, and would begin to use that`,
        "remove it, or try it first with registry.config_path",
      ),
    );
    return { leaves: [], remarks, isOurs };
  }
  const remark = note(
    `you still manage containerd's files of registries in ${path}; upgrades, registries and mirror.images only use ${registryConfigPath}`,
  );
  return {
    leaves: [{ keys: ["registry", "config_path"], value: path }],
    remarks: [remark],
    isOurs,
  };
}

/** Checks how containerd runs: its cgroup driver, the file that it reads, and whether its containers survive its restart. */
function serviceRemarks(inventory: Inventory, now: ContainerdDump): Finding[] {
  const [, ...args] = linesOf(inventory.part("containerd-command"));
  // `drivers` are the cgroup drivers of the running containers. They differ from the file if containerd was not restarted after an edit.
  const drivers = inventory.facts("driver");
  const isSystemd =
    valueIn(now.cri, systemdCgroupKey) === true &&
    (drivers.length === 0 || drivers.includes("systemd"));
  const [, usedFile = configFile] = /(?:^| )--?(?:c|config)[ =](\S+)/.exec(args.join(" ")) ?? [];
  // With any other KillMode, systemd ends all containers when it stops containerd.
  const keepsContainers = inventory
    .facts("kill-mode")
    .some((mode) => ["process", "none"].includes(mode));

  const remarks: Finding[] = [];
  if (!isSystemd) {
    const problem =
      "containerd runs its containers without SystemdCgroup, which must not change under running pods";
    const fix = `set \`SystemdCgroup = true\` in the options of the runtime runc in ${configFile} (\`containerd config dump\` shows the place)`;
    remarks.push(obstacle(problem, whileDrained(fix)));
  }
  if (usedFile !== configFile) {
    const fix = `on the node, run \`cp ${shellLine([usedFile])} ${configFile}\`, remove --config from the files that \`systemctl cat containerd\` shows, and run \`systemctl daemon-reload && systemctl restart containerd\``;
    remarks.push(obstacle(`containerd reads ${usedFile}`, fix));
  }
  if (!keepsContainers) {
    const fix =
      "on the node, run `mkdir -p /etc/systemd/system/containerd.service.d && printf '[Service]\\nKillMode=process\\n' >/etc/systemd/system/containerd.service.d/zz-kill-mode.conf && systemctl daemon-reload`";
    remarks.push(obstacle("a restart of containerd would end its containers", fix));
  }
  // The node reports `edited` if config.toml has changed since containerd started.
  if (inventory.facts("edited").includes("containerd")) {
    const text = `${configFile} is newer than the running containerd; the stack file has the file's settings`;
    remarks.push(note(text));
  }
  return remarks;
}

/** Says that the drop-ins stay the user's. Our config.toml imports them, so it also warns of drop-ins that the present file ignores. */
function dropInRemarks(
  inventory: Inventory,
  now: ContainerdDump,
  fromDropIns: readonly Leaf[],
): Finding[] {
  const notYetInEffect = fromDropIns.filter((leaf) => !isAmong(leaf, [...now.cri, ...now.others]));
  return [
    ...findingIfAny(filesIn(inventory, dropInDirectory), (list) =>
      note(`you still manage containerd's drop-ins, and a new machine lacks them: ${list}`),
    ),
    ...findingIfAny(notYetInEffect.map(leafPathOf), (list) =>
      loss(
        `files in ${dropInDirectory} that containerd does not use yet would change ${list}`,
        `remove them, or try them first: add imports = ["${dropInDirectory}/*.toml"] to ${configFile}`,
      ),
    ),
  ];
}

/** Reports the custom settings outside the CRI plugin. The takeover loses them, except for `root`, containerd's data directory. */
function remarksOutsideCri(inventory: Inventory, leaves: readonly Leaf[]): Finding[] {
  const root = tomlTree(inventory.files.get(configFile) ?? "")?.["root"];
  const isRoot = (leaf: Leaf): boolean => isAmong(leaf, [{ keys: ["root"], value: root }]);
  // Debian's config.toml has this setting. Only `ctr install` puts anything into that directory.
  const isDebians = (leaf: Leaf): boolean =>
    isAt(leaf, "plugins.io.containerd.internal.v1.opt") && leaf.value === "/var/lib/containerd/opt";
  // Without these settings, a restarted containerd would not find its running containers.
  const isVital = (leaf: Leaf): boolean =>
    ["root", "state", "grpc.address", "proxy_plugins"].some((path) => isAt(leaf, path)) ||
    /^plugins\.io\.containerd\.snapshotter\..*\.(root_path|pool_name)$/.test(leafPathOf(leaf));
  const isDefaultLogLevel = (leaf: Leaf): boolean =>
    isAt(leaf, "debug.level") && leaf.value === "info";
  const lost = leaves.filter(
    (leaf) => !isRoot(leaf) && !isDebians(leaf) && !isDefaultLogLevel(leaf),
  );
  return [
    ...findingIfAny(lost.filter(isVital).map(leafPathOf), (list) =>
      obstacle(
        `containerd would lose ${list}, and with that its running containers`,
        moveToDropInFix,
      ),
    ),
    ...findingIfAny(lost.filter((leaf) => !isVital(leaf)).map(leafPathOf), (list) =>
      loss(
        `these settings of containerd end, because containerd.settings cannot have them: ${list}`,
        moveToDropInFix,
      ),
    ),
    ...findingIfAny(
      leaves.filter(isRoot).map(({ value }) => String(value)),
      (directory) =>
        note(
          `containerd keeps its root ${directory}; a new machine needs that line in ${configFile}`,
        ),
    ),
    ...findingIfAny(
      leaves.filter(isDebians).map(({ value }) => String(value)),
      (directory) =>
        note(
          `containerd looks for programs of \`ctr install\` in /opt/containerd, not in ${directory}`,
        ),
    ),
  ];
}
