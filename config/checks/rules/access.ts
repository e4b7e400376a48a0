// Validation rules for the access to the hosts and to the API. all.ts lists and runs them.
import { argumentValues } from "../../common/extraArgs";
import type { Problem } from "../../common/problem";
import type { Settings } from "./rule";

/** Checks that only one way to log in is set, and only one way to treat host keys. */
export function sshProblems({ ssh }: Settings<"ssh">): Problem[] {
  const problems: Problem[] = [];
  if (ssh.agent && ssh.privateKeyFile !== undefined) {
    problems.push({
      path: "ssh.privateKeyFile",
      message: "ssh.agent is set too; remove one of them",
    });
  }
  if (ssh.trustOnFirstUse && !ssh.checkHostKeys) {
    const message = "ssh.checkHostKeys is false too; remove one of them";
    problems.push({ path: "ssh.trustOnFirstUse", message });
  }
  return problems;
}

/** Refuses `anonymous-auth: false`, because the load balancer's health check requests /readyz without a client certificate. */
export function anonymousAccessProblems({ kubernetes }: Settings<"kubernetes">): Problem[] {
  const values = argumentValues(kubernetes.cluster["apiServer"], "anonymous-auth");
  if (values.every((value) => goTrue.test(String(value)))) return [];
  return [
    {
      path: "kubernetes.cluster.apiServer",
      message:
        "anonymous-auth must be true: the load balancer checks /readyz without a client certificate",
    },
  ];
}

/** What Go's `strconv.ParseBool` accepts as true. */
const goTrue = /^(1|[tT]|true|True|TRUE)$/;
