// The schemas of simple values that many sections of the stack file share: names, addresses, ports, paths and versions.
import { ip2long, long2ip, Netmask } from "netmask";
import { z } from "zod";

/** A DNS label (RFC 1123). It is safe in every shell command, configuration file and file name that kubeadm-ha writes. */
export const dnsLabel = z
  .string()
  .regex(
    /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/,
    "must be a DNS label: lowercase letters, digits and dashes, at most 63 characters, with a letter or digit at both ends",
  );

/**
 * The name of a host, a Node or a cluster: DNS labels with dots between them. It is as safe as `dnsLabel`, except that a dot is special in
 * a regular expression. It has at most 63 characters, because a Node's name is also the value of a Kubernetes label. Its last part after
 * a dot is not a number, because a certificate cannot have an IP address as a DNS name.
 */
export const dottedName = z
  .string()
  .regex(
    /^(?=.{1,63}$)(?!.*\.\d+$)[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/,
    "must be a DNS label, or a DNS name with dots: lowercase letters, digits and dashes, at most 63 characters, with a letter or digit at both ends",
  );

/**
 * A DNS name (RFC 1123), at most 253 characters. The last label is not a number, so that a mistyped address such as 10.0.0.300 is
 * refused.
 */
export const dnsName = z
  .string()
  .max(253)
  .regex(
    /^([a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?\.)*(?!\d+$)[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/,
    "must be a DNS name in lowercase",
  );

/** A user name, local or from a directory service, such as `jdoe@corp.example`. Digits alone are refused: they would mean a user id. */
export const linuxUser = z
  .string()
  .regex(
    /^(?!\d+$)\w[\w.@-]{0,254}$/,
    "must be a Linux user name such as admin or jdoe@corp.example: letters, digits and _.@-, starting with a letter, digit or underscore",
  );

/**
 * An exact version with this major number, such as 1.30.2. A leading `v` is removed. YAML reads `1.30` as the number 1.3, so a number gets
 * the same message as a wrong text. The message does not quote the value, which would not be what the user has written.
 */
export function exactVersion({ major, example }: { major: number; example: string }): z.ZodString {
  const message = `must be an exact version such as ${example}, without leading zeros`;
  const pattern = new RegExp(String.raw`^v?${major}\.(0|[1-9]\d{0,2})\.(0|[1-9]\d{0,2})$`);
  return z
    .string(message)
    .regex(pattern, message)
    .overwrite((version) => version.replace(/^v/, ""));
}

const ipv4Message = "must be an IPv4 address such as 192.168.1.11";

/** An IPv4 address in dotted decimals. */
export const ipv4 = z.ipv4(ipv4Message);

/** Networks that no machine can have its address in (RFC 6890). */
const specialNetworks = [
  ["0.0.0.0/8", "an unspecified address"],
  ["127.0.0.0/8", "a loopback address"],
  ["169.254.0.0/16", "a link-local address"],
  ["224.0.0.0/4", "a multicast address"],
  ["240.0.0.0/4", "a reserved or broadcast address"],
] as const;

/** An IPv4 address at which other hosts can reach a machine. With `abort`, the second check only runs for a well-formed address. */
export const machineAddress = z
  .ipv4({ error: ipv4Message, abort: true })
  .refine((address) => specialKindOf(address) === undefined, {
    error: ({ input }) =>
      `${String(input)} is ${specialKindOf(String(input)) ?? ""}; other hosts cannot reach a machine there`,
  });

/** An IPv4 address or a DNS name to connect to. */
export const hostOrAddress = z.union([ipv4, dnsName], {
  error: "must be an IPv4 address or a DNS name",
});

/** An IPv4 network in CIDR notation, written with its network address. */
export const cidr = z
  .cidrv4({ error: "must be an IPv4 network such as 10.244.0.0/16", abort: true })
  .refine((network) => new Netmask(network).base === network.split("/")[0], {
    error: ({ input }) =>
      `must be written with its network address, ${new Netmask(String(input)).base}`,
  });

/** A TCP port, 1 to 65535. */
export const port = z.int().min(1).max(65535);

/** An http or https URL without user, password, query or fragment. Trailing slashes are removed. */
export const httpUrl = z
  .string()
  .regex(
    /^https?:\/\/[A-Za-z0-9.-]+(:\d{1,5})?(\/[A-Za-z0-9._~/:+-]*)?$/,
    "must be an http:// or https:// URL without user, query or fragment",
  )
  .transform((text) => text.replace(/\/+$/, ""));

/** An https URL that has only a host and a port. */
export const httpsAddress = z.string().refine((text) => {
  const [, host, number] = /^https:\/\/([^:]+):([1-9]\d*)$/.exec(text) ?? [];
  return hostOrAddress.safeParse(host).success && port.safeParse(Number(number)).success;
}, "must be https:// with an IPv4 address or a DNS name in lowercase, and a port, such as https://192.168.1.31:2379");

/** A path on the machine that runs Pulumi: relative to the program's directory, absolute, or with a leading `~/`. */
export const localPath = z
  .string()
  .min(1)
  .max(4096)
  .refine((text) => !/[\x00-\x1f\x7f]/.test(text), "must be a path without control characters");

/** A label or taint key: an optional DNS prefix and a slash, then a name of at most 63 characters. */
export const labelKey = z
  .string()
  .regex(
    /^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?\/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$/,
    "must be a Kubernetes label key such as example.com/disk: a name of at most 63 characters, with an optional DNS prefix and slash before it",
  );

/** A label or taint value: empty, or at most 63 letters, digits, dashes, underscores and dots. */
export const labelValue = z
  .string()
  .regex(
    /^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$/,
    "must be a Kubernetes label value: at most 63 letters, digits, dashes, underscores and dots (put numbers, true and false in quotes)",
  );

/** A part of another program's configuration, such as the kubelet's. It may have any keys, and is merged over what is generated. */
export const fragment = z.record(z.string(), z.unknown());

/** Small files: text by file name. */
export const fileTexts = z.record(
  z.string().regex(/^[A-Za-z0-9][\w.-]{0,99}$/, "must be a file name such as audit-policy.yaml"),
  z.string().min(1, "must be the text of the file"),
);

/** The `index`th address of an IPv4 network: `addressIn("10.96.0.0/12", 10)` is `10.96.0.10`. */
export function addressIn(network: string, index: number): string {
  return long2ip(ip2long(new Netmask(network).base) + index);
}

function specialKindOf(address: string): string | undefined {
  return specialNetworks.find(([network]) => new Netmask(network).contains(address))?.[1];
}

/** The public key of an SSH server. */
export const sshHostKey = z
  .string()
  .regex(
    /^ssh-ed25519 [A-Za-z0-9+/=]+$/,
    "must be one line such as `ssh-ed25519 AAAA…`, without a comment at its end",
  );

/** The name of an image, with its tag. */
export const imageReference = z
  .string()
  .regex(
    /^[a-z0-9][a-z0-9._:/-]*:[A-Za-z0-9._-]+(@sha256:[0-9a-f]{64})?$/,
    "must be an image with a tag, such as ghcr.io/flannel-io/flannel:v0.28.11",
  );
