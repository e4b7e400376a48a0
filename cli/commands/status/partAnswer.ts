// Validates what a host answers when `kubeadm-ha status` asks it about a single part. The host may be a worker, which is trusted less: its
// wrong answer must not break the status of the other hosts.
import { z } from "zod";

import { jsonIn } from "../../../config/common/json";
import type { HostFacts } from "./facts";

const number = z.number();
const word = z.string().regex(/^[!-~]+$/);
const line = z.string().regex(/^[ -~]*$/);

/** One line of the answer. A host prints no control characters in these texts. */
const lineSchema = z
  .object({
    time: number,
    disks: z.array(
      z.object({
        mount: line,
        usedKib: number,
        freeKib: number,
        inodes: number,
        freeInodes: number,
      }),
    ),
    volumeMount: line,
    volumeDiskMissing: z.literal(true),
    largestVolumes: z.array(z.object({ claim: word, kib: number })).max(5),
    certificatesBegin: number,
    certificatesExpire: number,
    kubeletCertificate: z.object({ begins: number, expires: number }),
    kubeletCrashes: number,
    waiting: z.object({ updates: z.array(word), restarts: z.array(word), reboot: z.boolean() }),
    dropInProblem: line,
    firewallMissing: z.literal(true),
  })
  .partial();

/** Reads what `observe` has printed for the part `waiting`, `kubelet` or `volumes`. Other facts and invalid lines are left out. */
export function partFactsIn(printed: string): HostFacts {
  const parts = printed.split("\n").map((text) => lineSchema.safeParse(jsonIn(text)).data);
  return Object.assign({}, ...parts) as HostFacts;
}
