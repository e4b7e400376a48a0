import { pulumi } from "../../../lab/pulumi";
import { fullName } from "../../../lab/resourceNames";
import { keptUpload, uploadsOn } from "../support/hosts/traces";
import { urnOf } from "../support/suite/exportedState";
import { small } from "../support/suite/smallCluster";

const replace = (pattern: string): string[] => ["--replace", pattern];

beforeAll(() => small.ensureCluster());

describe("steps that run again", () => {
  it("restore a configuration file that was changed manually; a tainted teardown cleans no host", async () => {
    const config = "/etc/haproxy/haproxy.cfg";
    const checks = (): Promise<string> => small.outputOf("lb", `grep -c 'check' ${config} || true`);
    const original = await checks();
    await small.outputOf("lb", `sed -i '/check/d' ${config} && systemctl reload haproxy`);
    expect(await checks()).toBe("0");
    await pulumi(small.lab, ["state", "taint", "--yes", await urnOf(small, "w1-teardown")]);
    const kubelet = (): Promise<string> =>
      small.outputOf("w1", "systemctl is-active kubelet && systemctl show -p InvocationID kubelet");
    const before = await kubelet();
    const run = await small.pulumiUp(replace(`**Command::${fullName("lb-*")}`));
    expect(await checks()).toBe(original);
    expect(run.changed).toContain("replaced w1-teardown");
    expect(await kubelet()).toBe(before);
  });

  it("report an upload that somebody has deleted, with a fix that works", async () => {
    const prepare = replace(`**Command::${fullName("w2-prepare")}`);
    await small.outputOf("w2", `rm ${keptUpload}`);
    const output = await small.failingUp(prepare);
    const upload = `**CopyToRemote::${fullName("w2-upload")}`;
    expect(output).toMatch(/w2: prepare: .* is missing or damaged/);
    expect(output).toContain(`--replace '${upload}'`);
    const run = await small.pulumiUp([...prepare, ...replace(upload)]);
    expect(run.changed).toContain("replaced w2-prepare");
    expect(await uploadsOn(small, "w2")).toBe(keptUpload);
    expect((await small.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
  });
});
