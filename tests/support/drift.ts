import { hostAnswerIn, type HostAnswer } from "../../cli/shared/drift/hostAnswer";
import type { Role } from "../../config/facts/topology";
import type { Outcome, Sandbox } from "./sandbox";

/** The parameter with which Pulumi makes a step write its baseline. */
export const withBaseline = (name: string): object => ({ BASELINE: name });

/** Looks at a sandbox as `kubeadm-ha drift` does. */
export class DriftCheck {
  /** What systemctl answers, such as `"is-active kubelet": "failed"`. By default all is as the steps leave it. */
  readonly units: Record<string, string> = {};

  constructor(
    private readonly machine: Sandbox,
    private readonly name: string,
    private readonly role: Role,
  ) {
    machine.write("/var/lib/kubeadm-ha/marker", `cluster=c1\nname=${name}\nrole=${role}\n`);
  }

  run(clusterId = "c1"): Outcome {
    const { machine } = this;
    const ofSteps = machine.read("/stubs/systemctl") ?? "";
    const special = Object.entries(this.units).map(([call, said]) => `"${call}") echo ${said} ;;`);
    machine.stub(
      "systemctl",
      `case $* in
        ${special.join("\n")}
        "is-active -q "*) exit 3 ;;
        "is-enabled swap.target") echo masked ;;
        is-system-running) echo running ;;
        is-active*) echo active ;;
        is-enabled*) echo enabled ;;
        *) exit 97 ;;
      esac`,
    );
    const outcome = machine.step(
      "drift",
      { HOST_NAME: this.name, CLUSTER_ID: clusterId },
      this.role,
    );
    machine.write("/stubs/systemctl", ofSteps, 0o755);
    return outcome;
  }

  answer(): HostAnswer {
    const { code, stdout, stderr } = this.run();
    expect([code, stderr]).toEqual([0, ""]);
    return hostAnswerIn(stdout, []);
  }

  /** A line `kind name found` for each difference from this baseline; `undefined` if the host has none of that name. */
  differences(baseline: string): string[] | undefined {
    const found = this.answer().baselines.get(baseline);
    return found?.map(({ kind, name, found }) => `${kind} ${name} ${found}`).sort();
  }
}
