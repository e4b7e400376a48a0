// Turns a stack file into validated settings, or into one error that lists all its problems with their lines. The Pulumi program and the
// CLI both begin here.
import { apiServerFileProblems } from "../checks/apiServerFileProblems";
import { withInvisibleNamed } from "../checks/invisibleProblems";
import { layoutProblems } from "../checks/layoutProblems";
import { lineFinder } from "../checks/lineNumbers";
import { localFileProblems } from "../checks/localFileProblems";
import { staticPodSecretProblems } from "../checks/rules/staticPods";
import { expandShortForms } from "../checks/shortForms";
import { sizeProblems } from "../checks/sizeProblems";
import { sortProblems } from "../checks/sortProblems";
import { tagProblems } from "../checks/tagProblems";
import { validate } from "../checks/validate";
import { validPartOf } from "../checks/validPart";
import { Failure } from "../common/failure";
import type { Problem } from "../common/problem";
import { setSecretCommand } from "../common/setSecret";
import { chartsOf } from "../facts/charts";
import { separateLostHosts } from "../facts/lostHosts";
import type { HostEntry } from "../facts/topology";
import { specSchema, type NamedSpec, type Spec } from "../schema/spec";
import { dnsLabel } from "../schema/values";
import { backupCredentialsProblems } from "../sources/backupCredentials";
import { chartSecretsProblems } from "../sources/chartSecrets";
import { controlPlaneFilesProblems, parseSecretFiles } from "../sources/controlPlaneFiles";
import { etcdAccessProblems } from "../sources/etcdAccess";
import { madeVisible } from "../sources/invisibleCharacters";
import { loginsOf, type SshLogin } from "../sources/logins";
import { ownKeysProblems } from "../sources/ownKeys";
import { registryPasswordsProblems } from "../sources/registryPasswords";
import { secretKeys, type SecretKey, type StackFile } from "../sources/stackFile";

/** The validated settings of a cluster. Reading them does not need Pulumi's library, which takes a second to load. */
export interface StackSettings {
  /** The settings with all defaults applied, without the hosts in {@link lostHosts}. */
  readonly spec: NamedSpec;
  /** The hosts with `gone: true`: machines that are lost for good, but still have an entry in the stack file. */
  readonly lostHosts: readonly HostEntry[];
  /** How to log in to each host, by host name. */
  readonly logins: ReadonlyMap<string, SshLogin>;
  /** How to log in to the jump host; `undefined` if there is none. */
  readonly bastion: SshLogin | undefined;
}

/** The error for a stack file with problems. Its message lists each problem with its path. */
export class InvalidStackFile extends Failure {
  constructor(
    message: string,
    readonly problems: readonly Problem[] = [],
  ) {
    super(message);
  }
}

/**
 * Validates a stack file and the local files that it names.
 *
 * @param checksLocalFiles whether to check what this machine must have: the SSH key, host keys and other files.
 * @throws InvalidStackFile
 */
export function resolveSettings(file: StackFile, { checksLocalFiles = true } = {}): StackSettings {
  const { fileName, defaultName } = file;
  const tooLarge = sizeProblems(file);
  if (tooLarge.length > 0) throw invalidStackFile(fileName, tooLarge);
  // These mistakes only show in the file's text: settings that Pulumi does not pass on, and YAML tags that it drops.
  const textProblems = [
    ...(file.text === undefined ? [] : layoutProblems(file.text)),
    ...tagProblems(file.tags),
  ];
  const hasTextProblem = ({ path }: Problem): boolean =>
    textProblems.some((other) => other.path === path);
  const values = expandShortForms(file.values);
  // The checks below run on `validSections` even if other sections are invalid, so that the user sees all problems at once.
  const validSections = validPartOf(values);
  const validation = validate(values, {
    ...validSections,
    name: validSections.name ?? defaultName,
  });
  const settingProblems = validation.ok ? [] : validation.problems;
  const sshKey = isKnown(file, "sshPrivateKey") ? file.sshPrivateKey : null;
  const fileProblems = checksLocalFiles ? localFileProblems(validSections, sshKey) : [];
  const problems = [
    ...(values["name"] === undefined ? defaultNameProblems(defaultName) : []),
    ...textProblems,
    // A misplaced setting is already in `textProblems`, and must not also be reported as missing.
    ...settingProblems.filter((problem) => !hasTextProblem(problem)),
    ...fileProblems.filter(({ path }) => !followsFromOthers(path, settingProblems)),
    ...encryptionProblems(file),
    ...secretContentProblems(file, validSections, validation.ok ? validation.spec : undefined),
  ];
  if (!validation.ok || problems.length > 0) {
    const lineOf = file.text && lineFinder(file.text);
    // The message of a text problem names its line itself.
    const withLine = (problem: Problem): Problem =>
      lineOf === undefined || hasTextProblem(problem)
        ? problem
        : { ...problem, line: lineOf(problem.path) };
    throw invalidStackFile(fileName, withInvisibleNamed(problems, file.values).map(withLine));
  }
  const { spec } = validation;
  return { ...separateLostHosts({ ...spec, name: spec.name ?? defaultName }), ...loginsOf(spec) };
}

/** Whether a secret's value can be checked. `unreadSecrets` names the secrets whose value is not at hand, such as those not decrypted. */
function isKnown({ unreadSecrets = [] }: StackFile, secret: SecretKey): boolean {
  return !unreadSecrets.includes(secret);
}

/**
 * Checks each secret against the section that uses it, if that section is valid.
 *
 * @param spec all settings; `undefined` if any of them is invalid.
 */
function secretContentProblems(
  file: StackFile,
  validSections: ReturnType<typeof validPartOf>,
  spec: Spec | undefined,
): Problem[] {
  const { backup, controlPlanes, etcd, kubernetes, registries } = validSections;
  const problems: Problem[] = [];
  // kubeadm-ha makes no backups of an existing etcd, so no credentials are needed for them.
  if (backup && etcd?.topology !== "existing" && isKnown(file, "backupCredentials")) {
    problems.push(...backupCredentialsProblems(backup, file.backupCredentials));
  }
  const secretFiles = isKnown(file, "secretFiles") ? parseSecretFiles(file.secretFiles) : {};
  if (isKnown(file, "secretFiles")) {
    if (kubernetes) {
      problems.push(...controlPlaneFilesProblems(kubernetes, file.secretFiles, controlPlanes));
    }
    problems.push(...staticPodSecretProblems(validSections, Object.keys(secretFiles)));
  }
  if (spec) problems.push(...apiServerFileProblems(spec, secretFiles));
  if (registries && isKnown(file, "registryPasswords")) {
    problems.push(...registryPasswordsProblems(registries, file.registryPasswords));
  }
  if (isKnown(file, "chartSecrets")) {
    problems.push(...chartSecretsProblems(chartsOf(validSections), file.chartSecrets));
  }
  problems.push(...ownKeysProblems(file, etcd?.topology));
  if (etcd?.topology === "existing") problems.push(...etcdAccessProblems(file));
  return problems;
}

/** The cluster's default name is the stack's. Pulumi accepts names that Kubernetes does not. */
function defaultNameProblems(name: string): Problem[] {
  if (dnsLabel.safeParse(name).success) return [];
  const message = `the stack's name ${name} is not a valid DNS label; set another name for the cluster here: lowercase letters, digits and dashes, at most 63 characters, with a letter or digit at both ends`;
  return [{ path: "name", message }];
}

/**
 * Whether the problem with the local file at `path` may only follow from `others`, and so is not reported yet. That is so if a setting
 * below `path` is invalid, or a setting that decides what the file must contain.
 */
function followsFromOthers(path: string, others: readonly Problem[]): boolean {
  // The versions decide which checksums are needed.
  const decidingPaths = path === "etcd.checksumsFile" ? ["etcd.version", "kubernetes.version"] : [];
  return others.some(
    (other) => other.path.startsWith(`${path}.`) || decidingPaths.includes(other.path),
  );
}

function invalidStackFile(fileName: string, problems: readonly Problem[]): InvalidStackFile {
  return new InvalidStackFile(problemsText(fileName, problems), problems);
}

/** The message about the problems of a stack file, each with its path. */
export function problemsText(fileName: string, problems: readonly Problem[]): string {
  const lines = sortProblems(problems).map(({ line, path, message }) =>
    madeVisible(`  ${line === undefined ? "" : `line ${line}: `}${path}: ${message}`),
  );
  const count = problems.length === 1 ? "a problem" : `${problems.length} problems`;
  return `${fileName} has ${count}; nothing was changed:\n${lines.join("\n")}`;
}

/** Reports secrets that are not encrypted. It also reports other settings that are, since Pulumi's state has those in plain text. */
function encryptionProblems(file: StackFile): Problem[] {
  const { encryptedKeys, values } = file;
  const settings = Object.keys(specSchema.shape)
    .filter((key) => key in values && encryptedKeys.includes(key))
    .map((path) => ({
      path,
      message:
        "is encrypted, but would be plain text in Pulumi's state; set it without --secret (for secret files on control planes, use secretFiles; for a chart's values, chartSecrets)",
    }));
  const secrets = secretKeys
    .filter((key) => file[key] !== undefined && !encryptedKeys.includes(key))
    .map((path) => ({
      path,
      message: `must be encrypted: remove it, and set it again with ${setSecretCommand(path)}`,
    }));
  return [...settings, ...secrets];
}
