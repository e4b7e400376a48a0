import {
  declareOff,
  endDeclaration,
  type DeadNode,
} from "../../../cli/commands/out-of-service/declare";
import { stackStepFailure } from "../../../cli/shared/hosts/stepFailure";
import { Failure } from "../../../config/common/failure";
import { nodesOf } from "../../../config/facts/topology";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

const silent = new Failure("cannot connect by SSH", { code: "silent" });
const sshSays = (stderr: string): Failure =>
  stackStepFailure("w1", "observe", { code: 255, stdout: "", stderr });
const confirm = jest.fn<Promise<void>, [readonly string[]]>(() => Promise.resolve());
/** The calls of the step `out-of-service`. */
let calls: string[];
beforeEach(() => {
  calls = [];
  confirm.mockClear();
  jest.spyOn(process.stderr, "write").mockReturnValue(true);
});
afterEach(() => jest.restoreAllMocks());

function node(name: string, failures: Record<string, Failure>, controlPlanes = 3): DeadNode {
  const spec = specOf(stackFile({ controlPlanes }));
  const run = (on: string, step: string, { ACTION, NODE, NODE_ADDRESS }: any): Promise<string> => {
    if (step === "out-of-service") calls.push(`${on} ${ACTION} ${NODE} ${NODE_ADDRESS}`);
    const failure = failures[on];
    if (failure !== undefined) return Promise.reject(failure);
    return Promise.resolve(ACTION === "check" ? "shop/db-0\nshop/db-1\n" : "");
  };
  return { spec, host: nodesOf(spec).find((one) => one.name === name)!, hosts: { run } };
}

it("asks with the pods that wait, and then lets another control plane node set the taint", async () => {
  await declareOff(node("cp1", { cp1: silent }), confirm);
  expect(confirm.mock.calls).toEqual([[["shop/db-0", "shop/db-1"]]]);
  expect(calls).toEqual(["cp2 check cp1 192.168.1.21", "cp2 begin cp1 192.168.1.21"]);
});

it("passes over a control plane node that is down too", async () => {
  const w1 = sshSays("ssh: connect to host 192.168.1.101 port 22: No route to host");
  await declareOff(node("w1", { w1, cp1: silent }), confirm);
  expect(calls.at(-1)).toBe("cp2 begin w1 192.168.1.101");
});

it("changes nothing if the user says no", async () => {
  confirm.mockRejectedValueOnce(new Failure("cancelled"));
  await expect(declareOff(node("w1", { w1: silent }), confirm)).rejects.toThrow("cancelled");
  expect(calls).toEqual(["cp1 check w1 192.168.1.101"]);
});

it.each<[string, Record<string, Failure>, string]>([
  ["accepts a login", {}, "w1 answers by SSH"],
  [
    "refuses the login",
    { w1: sshSays("ops@w1: Permission denied (publickey).") },
    "w1 answers by SSH",
  ],
  ["shows another host key", { w1: sshSays("Host key verification failed.") }, "w1 answers by SSH"],
  [
    "answers one control plane node",
    { w1: silent, cp1: new Failure("w1 answers at") },
    "w1 answers at",
  ],
])("does not even ask about a node that %s", async (_, failures, message) => {
  await expect(declareOff(node("w1", failures), confirm)).rejects.toThrow(message);
  expect(confirm).not.toHaveBeenCalled();
  expect(calls).toEqual(["cp1 check w1 192.168.1.101"]);
});

it("refuses the only control plane node, which can end a declaration itself", async () => {
  await expect(declareOff(node("cp1", { cp1: silent }, 1), confirm)).rejects.toThrow(
    "cp1 is the only control plane node",
  );
  await endDeclaration(node("cp1", {}, 1));
  expect(calls).toEqual(["cp1 end cp1 192.168.1.21"]);
});
