// The main flow of `kubeadm-ha init`: ask the user, log in to the hosts, propose settings, check the requirements, and write the files.
import { Failure, failureText } from "../../../config/common/failure";
import { managedLoadBalancerOf } from "../../../config/facts/topology";
import {
  InvalidStackFile,
  resolveSettings,
  type StackSettings,
} from "../../../config/settings/stackSettings";
import { withAddresses } from "../../shared/setup/addresses";
import { Connections } from "../../shared/setup/connections";
import { createStack, planStack, type NewStack } from "../../shared/setup/newStack";
import { overridesOf } from "../../shared/setup/options";
import type { Overrides } from "../../shared/setup/overrides";
import { preflight } from "../../shared/setup/preflight";
import { docsDirectory, findProject, writeProject } from "../../shared/setup/project";
import { Questions } from "../../shared/setup/questions";
import { showResult } from "../../shared/setup/result";
import { plannedStackFile, stackText } from "../../shared/setup/stackText";
import { survey, type SetupContext, type Survey } from "../../shared/setup/survey";
import { parseTarget, type WantedHost } from "../../shared/setup/target";
import { say } from "../../shared/terminal/print";
import { withProgress } from "../../shared/terminal/progress";
import { offerBuiltInAddons } from "./applications";
import { addOptions, chooseLoadBalancer, chooseRoles, chooseVersion } from "./choices";
import { chooseDualStack } from "./dualStack";
import { importHosts } from "./from/importHosts";
import type { InitOptions } from "./options";
import { chooseProduction } from "./production";
import { showPlan } from "./report";
import { reservationComments } from "./reservations";
import { settingsOf } from "./settings";

/**
 * Writes a Pulumi project and a stack file for these hosts, ready for `pulumi up`. It writes only at the end, when all questions have
 * answers and the stack file is valid.
 *
 * @throws Failure
 */
export async function init(addresses: readonly string[], options: InitOptions): Promise<void> {
  const overrides = overridesOf(options);
  addOptions(options, overrides);
  const jump = options.jump === undefined ? undefined : parseTarget(options.jump);
  const questions = new Questions(options.yes === true);
  const project = findProject();
  const wanted = await chooseHosts(addresses, options, questions, overrides);
  // Without a terminal, the question for the version is put early, so that `requireAnswers` names all missing options before any login.
  if (options.yes !== true && !questions.isInteractive)
    await chooseVersion(questions, overrides, []);
  const stack = await planStack(project, options, questions);
  questions.requireAnswers();

  const context = { connections: new Connections(), questions, overrides };
  const found = await survey(wanted, jump, context);
  const surveyed = { ...found, hosts: withAddresses(found.hosts, overrides) };
  // This comes after the survey, because the proposal depends on the hosts' kernels.
  await chooseVersion(questions, overrides, surveyed.hosts);
  const isDualStack = await chooseDualStack(surveyed.hosts, context, options.dualStack === true);
  await offerBuiltInAddons(options, context);
  await chooseProduction(options.production === true, context);
  const text = stackText(
    settingsOf(surveyed, overrides, isDualStack),
    docsDirectory(),
    reservationComments,
  );
  const settings = validated(text, stack);
  showPlan(settings, surveyed);
  await checkRequirements(settings, surveyed, context, options.ignoreRequirements === true);

  writeProject(project);
  await withProgress("creating the stack", createStack(stack, text));
  showResult(project, stack, surveyed.access.keyFile, "create the cluster");
}

/** Returns all hosts with their roles. They come from the command line, or from the file that --from names, plus the load balancers. */
async function chooseHosts(
  addresses: readonly string[],
  { from, controlPlanes, loadBalancerHost = [] }: InitOptions,
  questions: Questions,
  overrides: Overrides,
): Promise<WantedHost[]> {
  const hasAddresses = addresses.length > 0;
  const hasFile = from !== undefined;
  const hasExactlyOneSource = hasAddresses !== hasFile;
  if (!hasExactlyOneSource) {
    throw new Failure(
      from === undefined ? "the hosts are missing" : "there are both hosts and --from",
      "either name the hosts, as in `kubeadm-ha init admin@192.168.1.11`, or use --from FILE",
    );
  }
  const dedicatedBalancers = loadBalancerHost.map(parseTarget);
  const hosts =
    from === undefined
      ? await chooseRoles(questions, addresses.map(parseTarget), controlPlanes)
      : importAndReport(from);
  const controlPlaneCount = hosts.filter(({ role }) => role === "control-plane").length;
  const balancers = await chooseLoadBalancer(
    questions,
    overrides,
    controlPlaneCount,
    dedicatedBalancers,
  );
  return [...hosts, ...balancers.map((target) => ({ target, role: "load-balancer" as const }))];
}

function importAndReport(file: string): readonly WantedHost[] {
  const { hosts, notImported, warnings = [] } = importHosts(file);
  if (warnings.length > 0) say(...warnings.map((text) => `warning: ${text}`));
  if (notImported.length > 0)
    say(`Not taken over from ${file}:`, ...notImported.map((line) => `  - ${line}`));
  return hosts;
}

/** Validates the text of the new stack file, and returns its settings. */
function validated(text: string, stack: NewStack): StackSettings {
  try {
    return resolveSettings(plannedStackFile(text, stack));
  } catch (error) {
    if (!(error instanceof InvalidStackFile)) throw error;
    throw new Failure(`the new ${error.message}`, {
      fix: "run init again with other options; --set PATH=VALUE changes any setting. Add settings that need a secret afterwards",
    });
  }
}

/** Runs the preflight on all hosts, and prints the findings. A problem ends `init`, unless the user chooses to ignore it. */
async function checkRequirements(
  settings: StackSettings,
  { hosts, access }: Survey,
  { connections, questions }: SetupContext,
  ignoresProblems: boolean,
): Promise<void> {
  const checking = preflight(settings, access, connections);
  const findings = await withProgress("checking the requirements", checking);
  if (findings.warnings.length > 0) say(...findings.warnings.map((text) => `warning: ${text}`));
  const problems = [...findings.problems];
  // The cluster does not exist yet, so nothing may answer at its virtual IP.
  if (hosts.some(({ facts }) => facts.seesVirtualIp)) {
    const { virtualIp = "" } = managedLoadBalancerOf(settings.spec) ?? {};
    problems.push(
      failureText(`a machine already has the virtual IP ${virtualIp}`, "choose a free address"),
    );
  }
  if (problems.length === 0) return say("All hosts meet the requirements.");
  say(...problems);
  const question = { message: "Write the files all the same?", flag: "--ignore-requirements" };
  if (ignoresProblems) return;
  if (questions.isInteractive && (await questions.confirm(question, false))) return;
  throw new Failure("the requirements are not met; nothing was written", {
    fix: "correct what is listed above, and run init again; --ignore-requirements writes the files now",
  });
}
