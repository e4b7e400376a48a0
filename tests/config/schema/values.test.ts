import {
  addressIn,
  cidr,
  dnsLabel,
  dnsName,
  hostOrAddress,
  httpUrl,
  labelKey,
  labelValue,
  linuxUser,
  localPath,
} from "../../../config/schema/values";

interface Schema {
  safeParse(input: unknown): { success: boolean };
}

const longest = "a".repeat(63);
const cases: Record<string, { schema: Schema; good: string[]; bad: string[] }> = {
  dnsLabel: {
    schema: dnsLabel,
    good: ["a", "cp-1", "1a", longest],
    bad: ["", "-a", "a-", "A", "a.b", "a_b", "a b", "a\n", `${longest}a`],
  },
  dnsName: {
    schema: dnsName,
    good: ["localhost", "api.example.com", "1.example", `${longest}.example`],
    bad: [
      "",
      ".a",
      "a.",
      "a..b",
      "A.b",
      "a.b\n",
      "10.0.0.300",
      "1",
      "*.a",
      `${longest}a.b`,
      "a.".repeat(126) + "ab",
    ],
  },
  hostOrAddress: {
    schema: hostOrAddress,
    good: ["10.0.0.1", "api.example.com"],
    bad: ["10.0.0", "10.0.0.256", "::1", "http://a", "a:22", "a/b"],
  },
  cidr: {
    schema: cidr,
    good: ["10.244.0.0/16", "0.0.0.0/0", "10.0.0.1/32"],
    bad: ["10.244.0.0", "10.244.0.1/16", "10.244.0.0/33", "fd00::/64"],
  },
  httpUrl: {
    schema: httpUrl,
    good: ["http://10.0.0.1:5000", "https://mirror.example.com/apt/debian/", "https://a/b:c/~d"],
    bad: [
      "ftp://a",
      "http://",
      "http://u:p@a",
      "http://a?b",
      "http://a#b",
      "http://a b",
      "http://a/'",
      "http://a\n",
    ],
  },
  localPath: {
    schema: localPath,
    good: ["~/.ssh/id_ed25519", "/a b/c", ".lab/dev/key"],
    bad: ["", "a\0b", "a\nb", "a\u007f"],
  },
  labelKey: {
    schema: labelKey,
    good: ["disk", "example.com/disk", "a_b.c-d", longest],
    bad: ["", "/a", "a/", "a/b/c", "A.b/c", "a b", "a=b", "a:b", "a,b", "-a", `${longest}a`],
  },
  labelValue: {
    schema: labelValue,
    good: ["", "ssd", "A_b.c-9", longest],
    bad: ["-", "a b", "a,b", "a=b", "a:b", "a\n", `${longest}a`],
  },
  linuxUser: {
    schema: linuxUser,
    good: ["root", "admin", "_svc-1", "Admin", "1a", "jdoe@corp.example"],
    bad: ["", "-a", "@a", "a b", "a;b", "1000", "a\n", "a".repeat(256)],
  },
};

describe.each(Object.entries(cases))("%s", (_, { schema, good, bad }) => {
  it.each(good.map((text) => [text]))("accepts %j", (text) => {
    expect(schema.safeParse(text).success).toBe(true);
  });
  it.each(bad.map((text) => [text]))("refuses %j", (text) => {
    expect(schema.safeParse(text).success).toBe(false);
  });
});

it("removes trailing slashes from a URL", () => {
  expect(httpUrl.parse("http://a/apt//")).toBe("http://a/apt");
});

it("finds an address in a network by its position", () => {
  expect(addressIn("10.96.0.0/12", 10)).toBe("10.96.0.10");
  expect(addressIn("192.168.255.240/28", 10)).toBe("192.168.255.250");
  expect(addressIn("255.255.255.0/24", 255)).toBe("255.255.255.255");
});
