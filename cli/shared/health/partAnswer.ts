// The step `observe` can report on a single topic (a "part"), such as a host's waiting updates. This file validates such an answer for
// `kubeadm-ha status`. The host may be a worker, which is trusted less: its wrong answer must not break the status of the other hosts.
import { z } from "zod";

import { jsonIn } from "../../../config/common/json";
import type { HostFacts } from "./facts";

const number = z.number();
const word = z.string().regex(/^[!-~]+$/);
const printable = z.string().regex(/^[ -~]*$/);

/** One line of the answer: a JSON object with some of these facts. Its texts may only have printable ASCII characters. */
const lineSchema = z
  .object({
    time: number,
    disks: z.array(
      z.object({
        mount: printable,
        usedKib: number,
        freeKib: number,
        inodes: number,
        freeInodes: number,
      }),
    ),
    volumeMount: printable,
    volumeDiskMissing: z.literal(true),
    volumeDirectories: z.array(word),
    largestVolumes: z.array(z.object({ claim: word, kib: number })).max(5),
    certificatesBegin: number,
    certificatesExpire: number,
    authority: z.object({ noticeBegins: number, expires: number }),
    kubeletCertificate: z.object({ begins: number, expires: number }),
    kubeletCrashes: number,
    changes: z.array(z.object({ began: number, ended: number })),
    waiting: z.object({ updates: z.array(word), restarts: z.array(word), reboot: z.boolean() }),
    dropInProblem: printable,
    firewallMissing: z.literal(true),
    stoodDown: z.enum(["removed", "restored"]),
    loadBalancer: z.object({
      answers: z.boolean(),
      keepalived: z.boolean(),
      virtualIp: z.boolean(),
      down: z.array(word).nullable(),
    }),
  })
  .partial();

/** Reads what `observe` has printed for a single part other than `etcd`. Other facts and invalid lines are left out. */
export function partFactsIn(printed: string): HostFacts {
  const factsByLine = printed.split("\n").map((line) => lineSchema.safeParse(jsonIn(line)).data);
  return Object.assign({}, ...factsByLine) as HostFacts;
}
