// Removes secrets from text that leaves the cluster, such as the archive of `kubeadm-ha support`. The first line of defense is that the
// archive gets no files that are meant to have secrets. This file is the second, for secrets that programs and people put into logs.

const mark = "[redacted]";

/** The endings of names whose values are secret. `tokenFile` and `secretName` do not match. */
const secretName = String.raw`(?:pass(?:word|wd|phrase)|_pass|secret|token|credentials?|auth|signature|\bsig|_sas|key-data|(?:api|access|account|application|private|certificate|secret|client)[-_]?key(?:_id)?)`;
/** Matches a text in double or single quotes. The first form, `\"text\"`, occurs where a log's message is itself in quotes. */
const quoted = String.raw`\\"(?:(?!\\").)*\\"|"(?:\\.|[^"\\\n])*"|'[^'\n]*'`;
/** A lookahead that skips values that are no secret: a boolean, null, a path, nested settings, an empty string, or YAML's `|` and `>`. */
const harmless = String.raw`(?!["']?(?:(?:true|false|null)\b|\/(?:etc|run|var)\/)|[{[]|""|''|[|>][+-]?$)`;

/** The rules are applied in their order. A pattern's first group, if it has one, is the text in front of the secret, which stays. */
type Rule = readonly [pattern: RegExp, replacement: (found: string, ...groups: string[]) => string];

const redactAfterPrefix = (_: string, prefix = ""): string => prefix + mark;

/** Replaces a value, and keeps its quotes, so that JSON stays valid. */
const redactValue = (_: string, prefix = "", text = ""): string => {
  const quote = /^(\\?"|')/.exec(text)?.[0] ?? "";
  return prefix + quote + mark + quote;
};

const rules: readonly Rule[] = [
  // A private key in PEM, also with escaped line breaks or with a journal's prefix on each line.
  [
    /-----BEGIN[^\n]{0,30}?PRIVATE.{1,3}KEY[^]{0,30000}?-----END[^\n]{0,30}?PRIVATE.{1,3}KEY[A-Z ]*-*/g,
    () => mark,
  ],
  // A line with three or more bytes that are not UTF-8, which are decoded as U+FFFD, may be a key in binary form.
  [/^[^\n\uFFFD]*\uFFFD[^\n\uFFFD]*\uFFFD[^\n\uFFFD]*\uFFFD.*$/gm, () => "[binary data]"],
  // The login in a URL, and in a proxy's address without a scheme. The `@sha256:` of an image's digest does not end a login.
  [/(:\/\/)[^\s/"]{0,200}:[^\s"]{1,500}(?=@(?!sha256:))/g, redactAfterPrefix],
  [/(_proxy=["']?)(?!\w+:\/\/)\S{1,700}(?=@)/gi, redactAfterPrefix],
  // The value of a header `Authorization`, but no ordinary word, as in "Basic authentication".
  [/\b((?:Bearer|Basic) +)(?![A-Z]?[a-z]+\b(?![+/=]))[\w.+/=~-]{6,}/g, redactAfterPrefix],
  // The passwords in the configurations of keepalived and HAProxy.
  [/\b((?:auth_pass|stats auth|insecure-password) +).+/g, redactAfterPrefix],
  // A block in YAML: `password: |` and the indented lines below it.
  [
    new RegExp(String.raw`^(( *)[\w.-]{0,80}${secretName}: *)[|>][+-]?(?:\n\2 +.*)+`, "gim"),
    redactAfterPrefix,
  ],
  // A line of YAML or of an environment file, such as `export DB_PASSWORD=two words`. The value reaches to the end of the line.
  [
    new RegExp(
      String.raw`^([ -]*(?:export )?[\w.-]{0,80}${secretName} *[:=] *)${harmless}(${quoted}|\S.*)`,
      "gim",
    ),
    redactValue,
  ],
  // A value in the middle of a line, as in JSON or in `?token=abc&x=1`.
  [
    new RegExp(
      String.raw`(${secretName}(?:\\?["'])? *[:=] *)${harmless}(${quoted}|[^\s"&\\]+)`,
      "gim",
    ),
    redactValue,
  ],
  // The value of a command-line option, as in `--password abc`.
  [
    new RegExp(
      String.raw`(--[\w-]{0,40}${secretName} +)(?!-)${harmless}(${quoted}|[^\s"]+)`,
      "gim",
    ),
    redactValue,
  ],
  // Tokens of service accounts (JWTs, which begin with `eyJ`), and bootstrap tokens.
  [/\beyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*/g, () => mark],
  [/(?<![\w-])[a-z0-9]{6}\.[a-z0-9]{16}\b/g, () => mark],
  // Bytes as openssl prints them (`3f:a0:…`), and as Go prints them (`[63 160 …]` or `{0x3f, 0xa0, …}`).
  [/(?:[0-9a-f]{2}:){9,}[0-9a-f]{0,2}/gi, () => mark],
  [/(?<=[[{])(?:(?:0x[0-9a-f]{1,2}|\d{1,3})(?:, ?| )){23,}\w*/g, () => mark],
  // A key in hexadecimal cannot be told from a container's id. Both are cut to 12 digits, which are enough to recognize a container.
  [/[0-9a-f]{32,}/gi, (found) => `${found.slice(0, 12)}…`],
  // Base64: a whole key or kubeconfig, or a line of a key whose beginning was cut off.
  [/(?<!\\)[\w+/-]{32,}={0,2}/g, (found) => (looksRandom(found) ? mark : found)],
];

/** Tells base64 from long paths and names, which have the same characters. Those have few capital letters, or no lowercase ones. */
function looksRandom(text: string): boolean {
  const share = (pattern: RegExp): number => (text.match(pattern)?.length ?? 0) / text.length;
  const capitals = share(/[A-Z]/g);
  // The limits are a heuristic. Without digits, a text may be a name in camel case, and so needs more capitals to count as random.
  const hasDigits = share(/[0-9+]/g) > 0;
  return share(/[a-z]/g) >= 0.1 && capitals >= (hasDigits ? 0.12 : 0.25);
}

/** Returns a function that removes these secrets from a text, also in the usual encodings, and then all that looks like a secret. */
export function redactor(secrets: readonly string[]): (text: string) => string {
  const forms = secrets.flatMap((secret) => [
    secret,
    JSON.stringify(secret).slice(1, -1),
    encodeURIComponent(secret),
    Buffer.from(secret).toString("hex"),
    Buffer.from(secret).toString("base64").replace(/=+$/, ""),
  ]);
  // One secret may contain another, so the longest are replaced first.
  const known = [...new Set(forms)].sort((a, b) => b.length - a.length);
  return (text) => {
    let redacted = text;
    for (const secret of known) redacted = redacted.replaceAll(secret, mark);
    for (const [pattern, replacement] of rules) redacted = redacted.replace(pattern, replacement);
    return redacted;
  };
}
