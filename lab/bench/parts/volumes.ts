import { shellLine } from "../../../cli/shared/terminal/commandFor";
import { runCommand } from "../../../tests/e2e/support/faults/deadMachine";
import { Failure } from "../../failure";
import { sshArguments } from "../../hosts/ssh";
import { lines, type Progress } from "../../output";
import { run } from "../../process";
import { hostNamed, readStack } from "../../stack";
import { prepareHosts } from "../../up";
import { watchMemory } from "../memory";
import { amount, type PartResult } from "../report";
import { bench } from "../suite";

const directory = "/var/lib/local-storage";

/** Bytes that no file system can compress, and that are quick to make. */
const noise = (bytes: number): string =>
  `head -c ${bytes} /dev/zero | openssl enc -aes-128-ctr -K 00 -iv 00 2>/dev/null`;

/** By the row's name: the shell command that fills the volume. */
const contents = {
  "1 GB in one file": `${noise(1e9)} >data`,
  "10 GB in ten files": `${noise(1e10)} | split -b 1000000000`,
  "10,000 files of 4 KB": `${noise(4e7)} | split -a 4 -b 4000`,
  "100,000 files of 4 KB": `${noise(4e8)} | split -a 4 -b 4000`,
};

/** The seconds of one row, and the memory of the command with its `ssh` in bytes. */
interface Timing {
  readonly tar: number;
  readonly copy: number;
  readonly verify: number;
  readonly memory: number;
}

/** `kubeadm-ha volumes move`, beside plain tar through the same two SSH connections. */
export async function volumes(report: Progress): Promise<PartResult> {
  const timings = new Map<string, Timing>();
  try {
    await report.step("a control plane node, two workers, and a volume", clusterWithVolume);
    let [from, to] = ["w1", "w2"];
    for (const [name, fill] of Object.entries(contents)) {
      const enter = `cd ${directory}/pvc-* && find -mindepth 1 -delete`;
      await bench.onHost(from, `${enter} && ${fill} && sync -f .`, { timeout: 900 });
      const measure = async (): Promise<Timing> => ({
        tar: await plainTar(from, to),
        ...(await move(to)),
      });
      timings.set(name, await report.step(name, measure, (timing) => JSON.stringify(timing)));
      [from, to] = [to, from];
    }
  } finally {
    await bench.removeHosts();
  }
  return resultOf(timings);
}

/** The annotation makes the provisioner create the volume without a pod. */
async function clusterWithVolume(): Promise<void> {
  await bench.removeHosts();
  bench.writeStackFile(({ config }) => {
    config["kubeadm-ha:controlPlanes"].splice(1);
    config["kubeadm-ha:localStorage"] = { enabled: true };
  });
  await prepareHosts(bench.lab, {}, lines());
  await bench.pulumiUp();
  const claim = {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name: "data", annotations: { "volume.kubernetes.io/selected-node": "w1" } },
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "10Gi" } } },
  };
  await bench.kubectl("create -f -", { input: JSON.stringify(claim) });
  await bench.kubectl("wait pvc/data --for=jsonpath={.status.phase}=Bound --timeout=100s");
}

async function plainTar(from: string, to: string): Promise<number> {
  const stack = readStack(bench.lab);
  const ssh = (host: string, command: string): string => {
    const login = sshArguments(stack, hostNamed(stack, host, bench.lab));
    return shellLine(["ssh", "-o", "KexAlgorithms=-sntrup761*", ...login, `sudo ${command}`]);
  };
  const copy = `${directory}-plain`;
  await bench.outputOf(to, `mkdir ${copy}`);
  const pipe = `${ssh(from, `tar -C ${directory} -c .`)} | ${ssh(to, `tar -C ${copy} -x`)}`;
  const begin = performance.now();
  await run("bash", ["-o", "pipefail", "-c", pipe], { timeout: 1800 });
  const seconds = (performance.now() - begin) / 1000;
  // The move must not flush what this copy has left.
  await bench.onHost(to, `rm -r ${copy} && sync -f /var/lib`, { timeout: 900 });
  return seconds;
}

async function move(to: string): Promise<Omit<Timing, "tar">> {
  const times = new Map<string, number>();
  const watch = { end: (): number => NaN, memory: NaN };
  const onLine = (line: string): void => {
    const [, step = ""] = /^default\/data: (\w+)/.exec(line) ?? [];
    times.set(step, performance.now() / 1000);
    if (step === "copying") watch.end = watchMemory(1000);
    if (step === "flushing") watch.memory = watch.end();
  };
  const words = ["volumes", "move", "default/data", "--to", to, "--yes"];
  const { code, tail } = await runCommand(bench, words, { onLine });
  if (code !== 0) throw new Failure(`the move has failed:\n${tail}`);
  const between = (first: string, last: string): number =>
    (times.get(last) ?? NaN) - (times.get(first) ?? NaN);
  return {
    copy: between("copying", "flushing"),
    verify: between("flushing", "binding"),
    memory: watch.memory,
  };
}

function resultOf(timings: ReadonlyMap<string, Timing>): PartResult {
  const seconds = (value: number): string => amount({ value, unit: "s" });
  return {
    grid: [
      ["the volume has", "plain tar", "the copy", "flush and comparison", "memory"],
      ...[...timings].map(([name, { tar, copy, verify, memory }]) => [
        name,
        ...[tar, copy, verify].map(seconds),
        amount({ value: memory / 1e6, unit: "MB" }),
      ]),
    ],
    measurements: [...timings].map(([name, { tar, copy }]) => ({
      what: `${name}: the copy / plain tar`,
      value: copy / tar,
      unit: "×",
      goal: 1.5,
    })),
  };
}
