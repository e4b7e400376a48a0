// An ESLint rule that keeps folders from importing each other, directly or in a ring.
import { existsSync } from "node:fs";
import path from "node:path";

/** The entry of `parent` that leads to a file, and whether that entry is a folder; `undefined` for a file elsewhere. */
function entryOf(parent, file) {
  const [name, ...below] = path.relative(parent, file).split(path.sep);
  return name === ".." ? undefined : { name, isFolder: below.length > 0 };
}

/** Unlisted folders stand above the listed ones, and the parent's own files stand above all folders. */
function floorOf(floors, { name, isFolder }) {
  if (!isFolder) return floors.length + 1;
  return floors.includes(name) ? floors.indexOf(name) : floors.length;
}

/**
 * Its option names, for each parent folder, the folders in it from the lowest floor to the highest. A folder may only import from lower
 * floors. A folder that is not listed may import from all listed ones, and no other folder may import from it.
 */
export const floors = {
  meta: { type: "problem", schema: [{ type: "object" }] },
  create(context) {
    const check = ({ source }) => {
      if (typeof source?.value !== "string" || !source.value.startsWith(".")) return;
      const named = path.resolve(path.dirname(context.filename), source.value);
      const isFile = existsSync(`${named}.ts`) || path.extname(named) !== "";
      const imported = isFile ? named : path.join(named, "index");
      for (const [folder, order] of Object.entries(context.options[0])) {
        const parent = path.resolve(context.cwd, folder);
        const from = entryOf(parent, context.filename);
        const to = entryOf(parent, imported);
        if (!from?.isFolder || to === undefined) continue;
        if (to.isFolder && to.name === from.name) continue;
        if (floorOf(order, to) < floorOf(order, from)) continue;
        const message = `${folder}/${from.name} may only import from lower floors, and ${to.name} is none: see \`floorsOf\` in eslint.config.mjs.`;
        context.report({ node: source, message });
      }
    };
    return {
      ImportDeclaration: check,
      ImportExpression: check,
      ExportAllDeclaration: check,
      ExportNamedDeclaration: check,
    };
  },
};
