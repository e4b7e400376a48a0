import type { TurnPreview, TurnQuestion } from "../../cli/shared/turns/preview";
import { programOf } from "../../components/programs/bundle";
import { rulesParameter, type TurnRules } from "../../components/render/turns/rules";
import type { StepParameters } from "../../components/steps/steps";
import type { TurnKind } from "../../components/steps/turn";
import { assignments } from "../../components/text/assignments";
import { removedFrom } from "./checkedMembers";
import { FakeCluster } from "./fakeCluster";
import { Sandbox, type Outcome } from "./sandbox";

/** The outcome of `begin-turn` without a warning. */
export const begun: Outcome = { code: 0, stdout: "begun\n", stderr: "" };

/** The control plane cp1 of a cluster whose workers w1 and w2 run applications. cp1 takes none. */
export class InhabitedCluster extends Sandbox {
  readonly cluster = new FakeCluster(this);
  readonly applications = this.cluster.applications;
  /** The rules of the next steps. */
  rules: TurnRules = {};
  /** What the last step has said that it waits for, a line each. Outcomes have only the rest. */
  awaited = "";

  constructor() {
    super();
    const workers = ["w1", "w2"].map((name, i) => `${name} 192.168.1.10${i + 1} k worker`);
    this.cluster.setRecord("clusterId", "c1");
    this.cluster.setRecord("members", ["cp1 192.168.1.21 k control-plane", ...workers].join("\n"));
    for (const name of ["cp1", "w1", "w2"]) {
      this.cluster.addNode(name);
      this.cluster.setAlive(name);
    }
    this.cluster.setEntries("cp1", "taint", ["node-role.kubernetes.io/control-plane:NoSchedule"]);
  }

  /** Begins a node's turn. */
  begin(NODE: string, KIND: TurnKind, more: Partial<StepParameters["begin-turn"]> = {}): Outcome {
    const parameters = { ...this.shared(), NODE, KIND, CALLER: "pulumi up", DRAIN_SECONDS: "20" };
    return this.withoutProgress(this.step("begin-turn", { ...parameters, ...more }));
  }

  /** Ends it. */
  end(NODE: string, KIND: TurnKind, more: Partial<StepParameters["end-turn"]> = {}): Outcome {
    const parameters = { ...this.shared(), NODE, KIND, CALLER: "pulumi up" };
    return this.withoutProgress(
      this.step("end-turn", { ...parameters, TURN_BEGUN: "yes", ...more }),
    );
  }

  /** Runs `reconcile-members` for a stack file that has only these workers. */
  keepOnly(workers: string[], more: Partial<StepParameters["reconcile-members"]> = {}): Outcome {
    const NODES = ["cp1", ...workers].map((name) => `${name} uid - -\n`).join("");
    const outcome = this.step("reconcile-members", {
      ...{ ...this.shared(), NODES, ETCD_TOPOLOGY: "stacked", CONTROL_PLANES: "cp1 dedicated\n" },
      ...{
        DRAIN_SECONDS: "20",
        REMOVED: removedFrom(this.cluster.record("members"), NODES),
        ...more,
      },
    });
    return this.withoutProgress(outcome);
  }

  /** Asks `preview-turns`, as a command does. */
  preview(question: TurnQuestion): TurnPreview {
    const parameters = assignments({ ...this.shared(), QUESTION: JSON.stringify(question) });
    const program = programOf("preview-turns");
    const { code, stdout, stderr } = this.run(["bash", "-s"], parameters + program);
    expect([code, stderr]).toEqual([0, ""]);
    return JSON.parse(stdout) as TurnPreview;
  }

  /** For each of these turns, its effect and the reason under the name of each application. */
  effects(...turns: TurnQuestion["turns"]): Record<string, string>[] {
    return this.preview({ turns }).turns.map(({ applications }) =>
      Object.fromEntries(
        applications.map(({ application, effect, why }) => [
          application.replace("shop/", ""),
          why === undefined ? effect : `${effect}: ${why}`,
        ]),
      ),
    );
  }

  private shared(): { HOST_NAME: string; RULES?: string } {
    return { HOST_NAME: "cp1", ...rulesParameter(this.rules) };
  }

  private withoutProgress(outcome: Outcome): Outcome {
    const progress = /^waiting for .*\n/gm;
    this.awaited = outcome.stderr.match(progress)?.join("") ?? "";
    return { ...outcome, stderr: outcome.stderr.replace(progress, "") };
  }
}
