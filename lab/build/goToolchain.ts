import type { Recipe } from "./recipe";

/**
 * The same recipe, built with another release of Go than this machine's. The go command downloads that release as a module.
 *
 * @param go such as "1.27.3".
 */
export function withGo(go: string, recipe: Recipe): Recipe {
  return {
    ...recipe,
    parameters: { ...recipe.parameters, go },
    build: (context) =>
      recipe.build({
        ...context,
        run: (command, args, options = {}) =>
          context.run(command, args, {
            ...options,
            env: { ...options.env, GOTOOLCHAIN: `go${go}` },
          }),
      }),
  };
}
