// Finds the Ingress paths whose requests would go elsewhere after a change from ingress-nginx to Traefik, for `kubeadm-ha plan --live`.
// ingress-nginx gives a request to the longest path that matches. Traefik gives it to the route whose rule has the longest text. For
// example, the rule `PathPrefix("/")` is longer than `Path("/a")`, so the prefix `/` gets the requests for the exact path `/a`.
import type { Ingress } from "./ingressObject";

/** A path whose requests a shorter path of the same host would get. */
export interface ShadowedPath {
  readonly ingress: Ingress;
  readonly path: string;
  /** The shorter path that would get the requests. */
  readonly by: { readonly ingress: Ingress; readonly path: string };
}

/** One path of an Ingress, for one host. */
interface Route {
  readonly ingress: Ingress;
  readonly host: string;
  readonly path: string;
  readonly isExact: boolean;
  /** The length of the text that matches the path in Traefik's rule. Among the routes that match a request, the highest rank wins. */
  readonly rank: number;
}

/** These annotations make an Ingress's rules longer, because Traefik adds the host's alias, or the canary's header or cookie, to them. */
const lengtheningAnnotation = /^nginx\.ingress\.kubernetes\.io\/(server-alias|canary-by-.*)$/;

function routesOf(ingress: Ingress): Route[] {
  const hasLengthenedRules = Object.keys(ingress.metadata.annotations ?? {}).some((key) =>
    lengtheningAnnotation.test(key),
  );
  return (ingress.spec.rules ?? []).flatMap(({ host = "", http }) =>
    (http?.paths ?? []).map(({ path = "/", pathType }) => {
      const isExact = pathType === "Exact";
      // These texts imitate the rules that Traefik generates for a path. Only their lengths matter.
      const prefixRule =
        path === "/" ? 'PathPrefix("/")' : `(Path("${path}") || PathPrefix("${path}/"))`;
      const rule = isExact ? `Path("${path}")` : prefixRule;
      // How much an annotation adds is not computed: such a rule is assumed to be longer than all others.
      const rank = hasLengthenedRules ? Infinity : rule.length;
      return { ingress, host, path, isExact, rank };
    }),
  );
}

/** Returns the paths of these Ingresses that Traefik may rank below a shorter path. */
export function shadowedPaths(ingresses: readonly Ingress[]): ShadowedPath[] {
  const routes = ingresses.flatMap(routesOf);
  return routes.flatMap((route) => {
    const by = routes.find((other) => other !== route && shadows(other, route));
    return by ? [{ ingress: route.ingress, path: route.path, by }] : [];
  });
}

/** Whether Traefik may give the requests for `route` to `rival`. Only a prefix of the same host can take another path's requests. */
function shadows(rival: Route, route: Route): boolean {
  if (rival.host !== route.host || rival.isExact) return false;
  // Two routes with the same prefix are duplicates: neither path is the shorter one.
  const isSamePrefix = !route.isExact && rival.path === route.path;
  if (isSamePrefix) return false;
  const rivalPrefix = rival.path.endsWith("/") ? rival.path : `${rival.path}/`;
  const rivalMatches = `${route.path}/`.startsWith(rivalPrefix);
  // A route with a lengthening annotation has the rank Infinity. It is assumed to keep its requests, even against another such route.
  const rivalMayWin = route.rank !== Infinity && rival.rank >= route.rank;
  return rivalMatches && rivalMayWin;
}
