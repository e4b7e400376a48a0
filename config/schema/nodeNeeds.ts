// The schema of the stack file's section `nodes`: packages, kernel modules and sysctls. A pool of workers can have the same keys.
import { z } from "zod";

// A name must not end in a dash, because `apt-get install NAME-` removes the package.
const packageName = z
  .string()
  .regex(
    /^[a-z\d][a-z\d+.-]*[a-z\d+]$/,
    "must be the name of a package such as open-iscsi, without a version",
  );

const moduleName = z
  .string()
  .regex(/^\w[\w-]*$/, "must be the name of a kernel module such as iscsi_tcp, without parameters");

// A name may have slashes, because sysctl writes the interface eth0.100 as eth0/100: net.ipv4.conf.eth0/100.rp_filter.
const sysctlName = z
  .string()
  .regex(/^[a-z]+\.[\w-]+([./][\w-]+)*$/, "must be the name of a sysctl such as vm.max_map_count");

const valueMessage =
  "must be a whole number, or one line of ASCII with single spaces (put a number of more than 15 digits in quotes)";
// A text is one or more words of printable ASCII (`!` to `~`), such as "1024 65535".
const sysctlValue = z.union(
  [z.string().regex(/^[!-~]+( [!-~]+)*$/, valueMessage), z.int(valueMessage)],
  { error: valueMessage },
);

/**
 * What the user's applications need of a node's operating system. No key has a default: Pulumi's state has digests of the parsed settings,
 * so a default would make the settings of every existing stack look changed.
 */
export const nodeNeeds = z.strictObject({
  packages: z
    .array(packageName)
    .optional()
    .describe("Packages to install. One that you remove from this list stays installed.")
    .meta({ examples: [["nfs-common"]] }),
  kernelModules: z
    .array(moduleName)
    .optional()
    .describe("Kernel modules to load, at once and at each boot.")
    .meta({ examples: [["dm_crypt"]] }),
  sysctls: z
    .record(sysctlName, sysctlValue)
    .optional()
    .describe(
      "Sysctls to set, at once and at each boot. A value that Kubernetes or the pod network needs otherwise is refused.",
    )
    .meta({ examples: [{ "vm.max_map_count": 1048576 }] }),
});

/** The section `nodes`, or the same keys of a pool. */
export type NodeNeeds = z.output<typeof nodeNeeds>;
