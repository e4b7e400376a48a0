import { installedScripts, preparationProgram } from "../../../components/programs/bundle";
import type { PrepareStep } from "../../../components/steps/steps";
import type { Role } from "../../../config/facts/topology";

const preparations: [PrepareStep, Role][] = [
  ["prepare-load-balancer", "load-balancer"],
  ["prepare-etcd", "etcd"],
  ["prepare-node", "control-plane"],
  ["prepare-node", "worker"],
];

describe.each(preparations)("%s of a %s", (step, role) => {
  const scripts = installedScripts(role);

  it("installs the scripts of its role, and runs from them", () => {
    const program = preparationProgram(step, role);
    for (const [name, text] of scripts) {
      expect(program).toContain(`script ${name} <<'END_OF_SCRIPT'\n${text}END_OF_SCRIPT\n`);
    }
    expect(scripts.has(`steps/${step}.sh`)).toBe(true);
    expect(program).toMatch(new RegExp(`\\nrun_step ${step}\\n$`));
  });

  it("has no line so long, and no line end, that a person or a plugin would stumble over it", () => {
    for (const line of preparationProgram(step, role).split("\n"))
      expect(line.length).toBeLessThanOrEqual(1000);
    expect(preparationProgram(step, role)).not.toContain("\r");
  });

  it("keeps kubectl's cache out of root's home", () => {
    const text = [...scripts.values()].join("\n");
    if (/^[^#\n]*\bkubectl --/m.test(text)) expect(text).toMatch(/^export KUBECACHEDIR=\/run\//m);
    else expect(["load-balancer", "etcd"]).toContain(role);
  });
});
