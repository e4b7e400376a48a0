/**
 * Short names for the kinds of text that several settings take, each with the words that begin the schema's own description.
 * The page describes such a type once, and the settings only name it.
 */
const beginnings: Readonly<Record<string, string>> = {
  "DNS label": "a DNS label: ",
  name: "a DNS label, or a DNS name with dots: ",
  path: "a path without control characters",
  URL: "an http:// or https:// URL ",
  version: "an exact version such as 1.37.2, ",
  image: "an image with a tag",
  network: "an IP address, or a network that is written ",
  user: "a Linux user name ",
  "label key": "a Kubernetes label key ",
  "label value": "a Kubernetes label value: ",
  "kubelet argument": "the name of a kubelet argument",
  "argument value": "a number, true, false, or letters, ",
  "sysctl value": "a whole number, or one line of ASCII ",
  package: "the name of a package ",
  "kernel module": "the name of a kernel module ",
  "host key": "one line such as `ssh-ed25519 ",
};

/** Collects the named types that a page uses. */
export class NamedTypes {
  private readonly descriptions = new Map<string, string>();

  /** A link with the name of the type that has this description; `undefined` if the type has no name. */
  linkFor(description: string): string | undefined {
    const name = Object.entries(beginnings).find(([, words]) => description.startsWith(words))?.[0];
    if (name === undefined) return undefined;
    if (!this.descriptions.has(name)) this.descriptions.set(name, description);
    // A setting with other limits needs its own description.
    return this.descriptions.get(name) === description ? `[${name}](#types)` : undefined;
  }

  /** A Markdown list that describes each type for which a link was made. */
  list(): string {
    return [...this.descriptions]
      .sort(([left], [right]) => left.localeCompare(right, "en"))
      .map(([name, description]) => `- **${name}**: ${description}\n`)
      .join("");
  }
}
