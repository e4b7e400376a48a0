import { mkdirSync, readdirSync } from "node:fs";
import path from "node:path";

import { checkout } from "../../lab";
import { hostApt } from "../hostApt";
import { imageRecipe } from "../imageRecipe";
import type { Recipe } from "../recipe";
import { systems } from "../systems";
import { agnhost } from "./conformancePrograms";
import { hostImage } from "./debian";

const inputs = ["build/recipes/conformanceImages.ts"];
const host = hostImage(systems[0]);

/** The names under which `e2e.test --list-images` has the images below. */
export const conformanceImageNames = {
  agnhost: "e2e-test-images/agnhost:2.66.1",
  dns: "e2e-test-images/glibc-dns-testing:2.1.1",
  nginx: "e2e-test-images/nginx:1.27.0-2",
} as const;

/** The programs that the tests run in pods, beside those of the lab's small Debian: package → files. */
const packages = {
  "bind9-dnsutils": ["/usr/bin/dig", "/usr/bin/nslookup"],
  curl: ["/usr/bin/curl"],
  "netcat-openbsd": ["/bin/nc.openbsd"],
  nginx: ["/usr/sbin/nginx"],
};

/** These programs in `bin/`, and the libraries that they load in `lib/`. */
const tools: Recipe = {
  name: "conformance-tools",
  inputs: [...inputs, "build/hostApt.ts"],
  needs: [host],
  usual: 15,
  async build(context) {
    const { apt, archives } = await hostApt(context, context.of(host));
    await apt("install", "--download-only", "--no-install-recommends", ...Object.keys(packages));
    const root = path.join(context.scratch, "root");
    mkdirSync(root);
    await context.run("tar", ["-xf", path.join(context.of(host), "rootfs.tar"), "-C", root]);
    const unpack = 'dpkg-deb --fsys-tarfile "$0" | tar -x --keep-directory-symlink -C "$1"';
    for (const name of readdirSync(archives).filter((one) => one.endsWith(".deb"))) {
      await context.run("bash", ["-o", "pipefail", "-c", unpack, path.join(archives, name), root]);
    }
    const programs = Object.values(packages).flat();
    const needed = await context.capture("chroot", [root, "ldd", ...programs]);
    const libraries = new Set(needed.match(/(?<==> )\/\S+/g));
    for (const [folder, files] of Object.entries({ bin: programs, lib: [...libraries] })) {
      mkdirSync(path.join(context.out, folder));
      const sources = files.map((file) => path.join(root, file));
      await context.run("cp", ["--dereference", ...sources, path.join(context.out, folder)]);
    }
  },
};

/** Upstream's image has `pause` as its default argument. The lab's images have only an entry point. */
const startAgnhost = ["/bin/sh", "-c", '[ $# -gt 0 ] || set -- pause; exec "$0" "$@"', "/agnhost"];

/** The images of `npm run lab -- conformance`. They share the lab's small Debian and the tools, while upstream's agnhost and nginx have Alpine. */
export const conformanceImages = imageRecipe(
  {
    name: "images-conformance",
    inputs: [...inputs, "conformance/nginx.conf"],
    needs: [tools, agnhost],
    usual: 10,
  },
  async ({ add, base, layer, of }) => {
    const copies = (recipe: Recipe, folder: string, to: string): Record<string, string> =>
      Object.fromEntries(
        readdirSync(of(recipe, folder)).map((name) => [
          path.join(to, name),
          of(recipe, path.join(folder, name)),
        ]),
      );
    const debian = [
      await base(),
      await layer({
        ...copies(tools, "bin", "usr/bin"),
        ...copies(tools, "lib", "usr/lib"),
        "usr/bin/nc": "->nc.openbsd",
      }),
    ];
    add({ layers: debian }, conformanceImageNames.dns);

    const own = await layer(copies(agnhost, ".", "."));
    add({ layers: [...debian, own], entrypoint: startAgnhost }, conformanceImageNames.agnhost);

    // In the folder in which nginx creates its temporary folders, which must exist.
    const file = "var/lib/nginx/nginx.conf";
    const settings = await layer({ [file]: path.join(checkout, "lab/conformance/nginx.conf") });
    const entrypoint = ["nginx", "-c", `/${file}`];
    add({ layers: [...debian, settings], entrypoint }, conformanceImageNames.nginx);
  },
);
