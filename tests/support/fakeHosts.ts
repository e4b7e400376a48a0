import type { StackHosts } from "../../cli/shared/hosts/stackHosts";
import type {
  AffectedApplication,
  TurnPreview,
  TurnQuestion,
} from "../../cli/shared/turns/preview";
import { Failure } from "../../config/common/failure";

/** A Deployment of the namespace `default`, with what a turn does to it. */
export function affected(
  name: string,
  effect: AffectedApplication["effect"],
  more: Partial<AffectedApplication> = {},
): AffectedApplication {
  const application = `default/${name}`;
  return { application, kind: "Deployment", effect, pods: [`${name}-1`], budgets: [], ...more };
}

/** Hosts that remember what the steps on them would. */
export class FakeHosts {
  readonly asked = new Set<string>();
  readonly begun = new Set<string>();
  /** How often a host does not answer after its reboot. */
  readonly down = new Map<string, number>();
  readonly broken = new Map<string, string>();
  /** What the system has held back. */
  readonly held = new Map<string, { updates?: number; restarts?: string[] }>();
  /** The parameter PACKAGES of each host that has left service without a reboot. */
  readonly updated: string[] = [];
  readonly rebooted: string[] = [];
  readonly calls: string[] = [];
  /** The last parameters of each call of a turn's step. */
  readonly given = new Map<string, any>();
  /** The nodes whose turn has begun, each with its caller. */
  readonly inTurn = new Map<string, string>();
  /** What a turn would do, by node. Its beginning deals with all that do not stay. */
  readonly applications = new Map<string, AffectedApplication[]>();
  volumes: TurnPreview["volumes"] = [];
  /** What `begin-turn` prints. */
  beginning = "begun\n";

  /** Why the cluster's lock is refused; empty if it is free. */
  refusal = "";

  readonly lock = (): Promise<void> =>
    this.refusal === "" ? Promise.resolve() : Promise.reject(new Failure(this.refusal));

  readonly run = ((name: string, step: string, parameters: Record<string, string>) => {
    if (step.includes("-turn")) return this.runTurnStep(name, step, parameters);
    this.calls.push(`${name} ${step}`);
    return Promise.resolve().then(() => this.answer(name, step, parameters));
  }) as StackHosts["run"];

  private runTurnStep(name: string, step: string, parameters: any): Promise<string> {
    const { NODE: node = "" } = parameters;
    const call = `${name} ${step} ${node}`.trim();
    this.calls.push(call);
    this.given.set(call, { HOST_NAME: name, ...parameters });
    return Promise.resolve().then(() => {
      this.answer(name, `${step} ${node}`.trim(), {});
      return this.answerTurn(step, parameters);
    });
  }

  private answerTurn(step: string, { NODE, CALLER, QUESTION }: any): string {
    const on = (node: string) => this.applications.get(node) ?? [];
    if (step === "begin-turn") {
      this.inTurn.set(NODE, CALLER);
      this.applications.set(
        NODE,
        on(NODE).filter(({ effect }) => effect === "stays"),
      );
      return this.beginning;
    }
    if (step === "end-turn") {
      this.inTurn.delete(NODE);
      return "";
    }
    const { turns, leaving }: TurnQuestion = JSON.parse(QUESTION);
    const preview: TurnPreview = {
      turns: turns.map(({ nodes, kind }) => ({ nodes, kind, applications: nodes.flatMap(on) })),
      volumes: leaving ? this.volumes : [],
      unfinished: [...this.inTurn].map(([node, by]) => ({ node, by })),
    };
    return `${JSON.stringify(preview)}\n`;
  }

  private answer(name: string, step: string, parameters: Record<string, string>): string {
    const left = this.down.get(name) ?? 0;
    if (left > 0) {
      this.down.set(name, left - 1);
      throw new Failure("cannot connect by SSH", { host: name, code: "unreachable" });
    }
    if (step === "begin-maintenance") this.begun.add(name);
    const failure = this.broken.get(`${name} ${step}`);
    if (failure !== undefined) throw new Failure(failure);
    switch (step) {
      case "plan-maintenance": {
        if (parameters["REBOOT"] === "ask") this.asked.add(name);
        const reboot = parameters["REBOOT"] !== "needed" && this.asked.has(name);
        const [begun, asked] = [this.begun.has(name), this.asked.has(name)];
        const held = parameters["PACKAGES"] === "no" ? {} : this.held.get(name);
        return JSON.stringify({ begun, asked: begun || asked, reboot, updates: 0, ...held });
      }
      case "begin-maintenance":
        if (this.held.delete(name)) {
          this.updated.push(`${name} ${parameters["PACKAGES"]}`);
          return "";
        }
        this.asked.delete(name);
        this.rebooted.push(name);
        this.down.set(name, 2);
        return "rebooting\n";
      case "end-maintenance":
        this.begun.delete(name);
    }
    return "";
  }
}
