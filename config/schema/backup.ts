// The schema of the stack file's sections `backup` and `restore`.
import { z } from "zod";

import { dottedName } from "./values";

/** The allowed hours between two snapshots. Each number divides 24, so that snapshots are created at the same times every day. */
const intervals = [1, 2, 3, 4, 6, 8, 12, 24] as const;

/** Snapshots of etcd, and copies of them outside of the cluster. */
export const backup = z
  .strictObject({
    enabled: z
      .boolean()
      .default(true)
      .describe(
        "Create snapshots of etcd on every etcd member: at regular times, and before a member is removed.",
      ),
    intervalHours: z
      .literal(intervals)
      .default(6)
      .describe("Hours between two snapshots on the same member. The members take turns."),
    keep: z
      .int()
      .min(1)
      .max(1000)
      .default(12)
      .describe("How many snapshots each member keeps on its disk."),
    maxMib: z
      .int()
      .min(64)
      .max(1_048_576)
      .default(8192)
      .describe(
        "The most space that these snapshots take on each member, in MiB. Older ones are deleted first. The newest one is always kept.",
      ),
    repository: z
      .string()
      // The pattern wants an absolute path or one of restic's prefixes. Its lookahead refuses a URL with `user:password@`.
      .regex(
        /^(\/|(s3|sftp|rest|azure|b2|gs|swift):)(?!.*:\/\/[^/@]*:[^/@]*@)[A-Za-z0-9._~:/@+=-]+$/,
        "must be a restic repository without a password in it, such as s3:https://s3.example.com/bucket, sftp:user@host:/folder or /folder",
      )
      .superRefine((repository, context) => {
        const message = repositoryMistake(repository);
        // If the pattern above has failed, its message is enough.
        if (message !== undefined && context.issues.length === 0) context.addIssue(message);
      })
      .optional()
      .describe(
        "A restic repository that gets an encrypted copy of every snapshot: an S3-compatible store, an SFTP server, or a directory on a file system that every etcd member has mounted, such as NFS. Its password and keys are in the secret `backupCredentials`.",
      )
      .meta({ examples: ["s3:https://s3.example.com/prod-etcd"] }),
    keepDays: z
      .int()
      .min(1)
      .max(3650)
      .default(30)
      .describe(
        "How many days the repository keeps snapshots. Days without a backup do not count.",
      ),
  })
  .prefault({});

/** A restore of etcd. */
export const restore = z.strictObject({
  from: z
    .string()
    // A snapshot's name has its time, its host and etcd's revision, as in 20270301T060000Z-cp1-r4711.db.
    .regex(
      /^(latest|member|\d{8}T\d{6}Z-[a-z0-9.-]+-r\d+\.db|\/[A-Za-z0-9._/+-]+)$/,
      "must be latest, member, the name of a snapshot that `kubeadm-ha backup list` shows, or an absolute path",
    )
    .default("latest")
    .describe(
      "What to restore. `latest`: the newest snapshot on any host or in the repository. `member`: the data of the etcd member on `host`, if the other members are lost. Otherwise a snapshot's name, or the path on `host` of a snapshot, or of a database that a restore has put aside.",
    ),
  host: dottedName
    .optional()
    .describe(
      "The etcd member that is restored first; the others join it. Default: the first one in the stack file that is not in maintenance.",
    )
    .meta({ examples: ["cp3"] }),
  reason: z
    .string()
    .regex(/^[^\x00-\x1f\x7f]{1,200}$/, "must be one line of at most 200 characters")
    .describe(
      "A text of your choice. Each text restores once: to restore again, write another one.",
    )
    .meta({ examples: ["2027-03-01 all control planes lost"] }),
  evenIfHealthy: z
    .boolean()
    .default(false)
    .describe("Restore although etcd works. All changes since the snapshot are undone."),
});

/**
 * For each kind of repository: the pattern of what restic accepts after `KIND:`, and the words that follow "must name" in the error. The
 * examples in those words show what each pattern wants. The forms of other tools, such as gs://bucket, do not match.
 */
const repositoryForms: Readonly<Record<string, readonly [form: RegExp, advice: string]>> = {
  s3: [
    // The three alternatives are `https://SERVER`, `//SERVER` and `SERVER`, each followed by /BUCKET. Other tools have the bucket after
    // `s3://`, where restic expects the server. To catch that mistake, `//SERVER` must have a dot or a port.
    /^(https?:\/\/[^/]+|\/\/[^/]*[.:][^/]*|[^/]+)\/[^/]/,
    "the server and then the bucket, such as s3:https://s3.eu-central-1.amazonaws.com/bucket/folder or s3:https://minio:9000/bucket",
  ],
  sftp: [
    // The alternatives are `//HOST/DIRECTORY` and `HOST:DIRECTORY`. The lookahead refuses a `~`, and a `user:password@`.
    /^(\/\/[^/]+\/.|[^/:]+:(?!~|[^/]*@).)/,
    "the server and then a directory without ~, such as sftp:user@host:/folder or sftp://user@host:2222//folder",
  ],
  rest: [/^https?:\/\/[^/]/, "the server's URL, such as rest:https://host:8000/folder"],
  azure: [/^[^/:]+:/, "the container and a directory, such as azure:container:/folder"],
  gs: [/^[^/:]+:/, "the bucket and a directory, such as gs:bucket:/folder"],
  b2: [/^[^/:]+(:|$)/, "the bucket, such as b2:bucket:folder"],
  swift: [/^[^/:]+:\//, "the container and a directory, such as swift:container:/folder"],
};

/** Why restic would refuse the address of a repository, or take it for another place; `undefined` if it would not. */
function repositoryMistake(repository: string): string | undefined {
  const [, kind = "", place = ""] = /^(\w+):(.*)$/.exec(repository) ?? [];
  // A local path has no kind, and so no form. `hasOwn` keeps a kind such as `constructor` from finding a property of every object.
  const [form, advice] =
    (Object.hasOwn(repositoryForms, kind) ? repositoryForms[kind] : undefined) ?? [];
  return form === undefined || form.test(place) ? undefined : `must name ${advice}`;
}
