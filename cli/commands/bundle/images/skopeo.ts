// Runs skopeo, the program that copies container images for `kubeadm-ha bundle`: from their registries ("origin") into the bundle's
// directory, and from there into the site's registry ("mirror").
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { devNull, homedir, tmpdir } from "node:os";
import path from "node:path";

import type { RegistryLogins } from "../../../../config/charts/download";
import { Failure } from "../../../../config/common/failure";
import { registryEntryFor, originOf } from "../../../../config/facts/registries";
import { readCaFile } from "../../../../config/sources/caFile";
import { endingSignals } from "../../../shared/terminal/signals";
import { run } from "../programs";
import { faultOf, type RegistryFault } from "./faults";

/** An image in a registry. */
export interface Remote {
  /** The registry's host. It needs a dot or a port, or skopeo takes it for a user of Docker Hub. */
  readonly host: string;
  /** The path, with a tag or a digest. */
  readonly name: string;
  readonly isPlainHttp?: boolean;
}

/** Calls skopeo. The CAs and logins of the setting `registries` reach it as files in a private temporary directory. */
export class Skopeo {
  private readonly directory = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-skopeo-"));
  /** Further images from these registries fail at once, without waiting again. */
  private readonly faultByUnreachableHost = new Map<string, RegistryFault>();
  /** The output of `skopeo copy --help`, which is only requested once. */
  private help: Promise<string> | undefined;

  private constructor(
    private readonly logins: RegistryLogins,
    private readonly side: "origin" | "mirror",
  ) {}

  /**
   * Calls `work` with a new Skopeo. The private directory is deleted afterward, and also at an interruption.
   *
   * @param side "origin" to download images into the bundle, or "mirror" to push them from the bundle.
   */
  static async with<T>(
    logins: RegistryLogins,
    side: "origin" | "mirror",
    work: (skopeo: Skopeo) => Promise<T>,
  ): Promise<T> {
    const skopeo = new Skopeo(logins, side);
    const remove = (): void => rmSync(skopeo.directory, { recursive: true, force: true });
    // A signal would end Node.js without the event "exit", and leave the passwords on disk. So a signal calls `process.exit`, which emits
    // that event. 130 is the usual exit code after Ctrl-C.
    const stop = (): never => process.exit(130);
    process.once("exit", remove);
    for (const signal of endingSignals) process.once(signal, stop);
    try {
      return await work(skopeo);
    } finally {
      remove();
      process.off("exit", remove);
      for (const signal of endingSignals) process.off(signal, stop);
    }
  }

  /** The text of an image's manifest, or with `--config` the text of its configuration. */
  inspect(image: Remote, ...flags: string[]): Promise<string> {
    const args = ["--command-timeout=2m", "inspect", "--raw", ...flags];
    return this.run(image, "--", [...args, referenceOf(image)]);
  }

  /** Copies an image with all its platforms: from an origin into the directory, or from the directory into a mirror. */
  async copy(image: Remote, directory: string): Promise<void> {
    const digestFlags = (await this.preservesDigests()) ? ["--preserve-digests"] : [];
    const args = ["--command-timeout=6h", "copy", "--all", "--quiet", "--remove-signatures"];
    const remote = referenceOf(image);
    const local = `dir:${path.resolve(directory)}`;
    if (this.side === "origin")
      await this.run(image, "--src-", [...args, ...digestFlags, remote, local]);
    else await this.run(image, "--dest-", [...args, ...digestFlags, local, remote]);
  }

  /** Whether skopeo has `--preserve-digests`, which came with 1.6. Ubuntu 22.04 has 1.4. */
  async preservesDigests(): Promise<boolean> {
    this.help ??= run("skopeo", ["copy", "--help"]);
    return (await this.help).includes("--preserve-digests");
  }

  /**
   * Runs skopeo against a registry, and turns its error into a RegistryFault without secrets.
   *
   * @param prefix how the flags for the registry's CA and login begin: `--`, `--src-` or `--dest-`, as in `--src-cert-dir`.
   */
  private async run(image: Remote, prefix: string, args: readonly string[]): Promise<string> {
    const { host } = image;
    const earlierFault = this.faultByUnreachableHost.get(host);
    if (earlierFault !== undefined) throw earlierFault;
    const { flags, secrets } = this.accessTo(image);
    const registryFlags = ["--retry-times=2", ...flags.map((flag) => prefix + flag)];
    try {
      return await run("skopeo", [...this.globalFlags(), ...args, ...registryFlags]);
    } catch (error) {
      // A server's answer may repeat the login that it was sent, so secrets are hidden. Control characters become spaces.
      const message = secrets.reduce(
        (text, secret) => text.replaceAll(secret, "[secret]"),
        errorIn((error as Error).message),
      );
      const fault = faultOf(message.replace(/\p{Cc}+/gu, " "), host, this.side === "mirror");
      if (fault.kind === "unreachable") this.faultByUnreachableHost.set(host, fault);
      throw fault;
    }
  }

  /**
   * Returns skopeo's global flags. A download obeys this machine's signature policy and registries.conf. A push ignores both, so that
   * nothing redirects it.
   */
  private globalFlags(): string[] {
    if (this.side === "mirror") return ["--insecure-policy", `--registries-conf=${devNull}`];
    const directories = [path.join(homedir(), ".config"), "/etc"];
    const hasPolicy = directories.some((at) => existsSync(path.join(at, "containers/policy.json")));
    // skopeo refuses to copy without a policy file, unless it gets this flag.
    return hasPolicy ? [] : ["--insecure-policy"];
  }

  /**
   * Writes a registry's CA and login into files. Returns the flags that name these files, without their leading dashes, and the texts to
   * hide in errors. If the stack has no password for the registry, skopeo uses the login of an earlier `skopeo login`.
   */
  private accessTo({ host, isPlainHttp }: Remote): { flags: string[]; secrets: string[] } {
    if (isPlainHttp) return { flags: ["tls-verify=false"], secrets: [] };
    const { registries, passwords } = this.logins;
    const {
      host: entryHost = "",
      username,
      caFile,
    } = registryEntryFor(originOf(host), registries) ?? {};
    // Each call gets its own directory, so that it does not overwrite the files of a skopeo that is still running.
    const directory = mkdtempSync(path.join(this.directory, "call-"));
    const flags = [];
    if (caFile !== undefined) {
      const ca = readCaFile(caFile);
      if (ca === undefined)
        throw new Failure(`${caFile}, the caFile of ${entryHost}, has no certificate`);
      mkdirSync(path.join(directory, "certs"));
      writeFileSync(path.join(directory, "certs", "ca.crt"), ca);
      flags.push(`cert-dir=${path.join(directory, "certs")}`);
    }
    const password = Object.hasOwn(passwords, entryHost) ? passwords[entryHost] : undefined;
    if (username === undefined || !password) return { flags, secrets: [] };
    const auth = Buffer.from(`${username}:${password}`).toString("base64");
    const file = path.join(directory, "auth.json");
    writeFileSync(file, JSON.stringify({ auths: { [host]: { auth } } }), { mode: 0o600 });
    // An error may also show the password with JSON's escapes.
    const quoted = JSON.stringify(password).slice(1, -1);
    return { flags: [...flags, `authfile=${file}`], secrets: [auth, quoted, password] };
  }
}

function referenceOf({ host, name }: Remote): string {
  return `docker://${host}/${name}`;
}

/** skopeo's error, without the warnings of its retries and the quotes of its log. */
function errorIn(stderr: string): string {
  return (
    /level=(?:fatal|error) msg="(.*)"\s*$/.exec(stderr)?.[1]?.replace(/\\(["\\])/g, "$1") ?? stderr
  );
}
