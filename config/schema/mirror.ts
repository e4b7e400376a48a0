import { z } from "zod";

import { httpUrl, localPath } from "./values";

/** A suite or a component: one word in a line of apt's sources.list. It has no leading dash, so that it cannot be taken for an option. */
const aptWord = z
  .string()
  .regex(
    /^[A-Za-z0-9./_][A-Za-z0-9./_-]*$/,
    "must be letters, digits, dots, slashes, underscores and dashes, not starting with a dash",
  );

/** The stack file's section `mirror`: where packages, images and release archives come from, if not from upstream. */
export const mirror = z.strictObject({
  apt: z
    .strictObject({
      url: httpUrl
        .describe("The repository's URL.")
        .meta({ examples: ["http://mirror.example.com/apt"] }),
      suite: aptWord
        .default("./")
        .describe("The suite. If it ends with a slash, the repository is a flat one.")
        .meta({ examples: ["bookworm"] }),
      components: z
        .array(aptWord)
        .default([])
        .describe("The suite's components, at least one. A flat repository has none.")
        .meta({ examples: [["main"]] }),
      keyFile: localPath
        .describe("File with the repository's public key, ASCII-armored.")
        .meta({ examples: ["mirror.asc"] }),
    })
    .optional()
    .describe(
      "An apt repository with all packages: those of Kubernetes and those of the distribution.",
    ),
  images: httpUrl
    .optional()
    .describe("Registry that serves all images under their original paths.")
    .meta({ examples: ["http://mirror.example.com:5000"] }),
  files: httpUrl
    .optional()
    .describe(
      "Web server with release archives: `<files>/etcd/v3.6.16/etcd-v3.6.16-linux-amd64.tar.gz`.",
    )
    .meta({ examples: ["http://mirror.example.com/files"] }),
});
