import type { Problem } from "../problem";
import { argumentValues } from "./extraArgs";
import type { Settings } from "./rule";

/** Only one way to log in is set. */
export function sshProblems({ ssh }: Settings<"ssh">): Problem[] {
  if (!ssh.agent || ssh.privateKeyFile === undefined) return [];
  return [{ path: "ssh.privateKeyFile", message: "ssh.agent is set too; remove one of them" }];
}

/** The load balancer's health check requests /readyz without a client certificate. */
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
