// Traefik can serve the Ingresses that were written for ingress-nginx, but treats some annotations differently. Before a run lets Traefik
// serve them, `kubeadm-ha plan --live` checks the cluster's Ingresses of the class `nginx` for such differences.
import type { LiveQuestions } from "../../../components/plan/questions";
import { printableLine } from "../../../components/text/printable";
import type { AnnotationRule } from "../../../config/addons/ingressRules";
import { differenceOf, nginxClass } from "../../../config/addons/traefikNginx";
import { nginxAnnotationPrefix } from "../../../config/constants/builtInAddons";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import type { Ingress, Metadata } from "./ingressObject";
import { shadowedPaths } from "./shadowedPaths";

/**
 * What the Pulumi program has written into the plan for this check:
 * - `host`: the control plane node that reads the Ingresses.
 * - `refused`: the rules that describe forbidden annotations.
 * - `isDefault`: whether Traefik serves the Ingresses without a class.
 * - `isBehindProxies`: whether the stack file has `ingress.trustedProxies`.
 */
type Question = NonNullable<LiveQuestions["ingresses"]>;

/** A part of an Ingress that Traefik would treat differently. `--json` prints these, so their fields must keep their meaning. */
export interface IngressFinding {
  /** `namespace/name`. */
  readonly ingress: string;
  /** The whole name of the annotation; `null` if the cause is a path, a backend or the class. */
  readonly annotation: string | null;
  /** `blocks`: the run would stop, because the Ingress would lose a protection. `differs`: the run goes on, but the behavior changes. */
  readonly effect: "blocks" | "differs";
  readonly why: string;
}

/** Reads the cluster's Ingresses through a control plane node, and checks them. @throws Failure */
export async function askAboutIngresses(
  hosts: Pick<StackHosts, "run">,
  question: Question,
): Promise<IngressFinding[]> {
  // The step `read-object` prints the API's answer for this path.
  const list = async <T>(API_PATH: string): Promise<T[]> =>
    (JSON.parse(await hosts.run(question.host, "read-object", { API_PATH })) as { items: T[] })
      .items;
  const [ingresses, services] = await Promise.all([
    list<Ingress>("/apis/networking.k8s.io/v1/ingresses"),
    list<{ metadata: Metadata }>("/api/v1/services?fieldSelector=spec.type%3DExternalName"),
  ]);
  const external = new Set(services.map(({ metadata }) => nameOf(metadata)));
  return findingsOf(ingresses, question, external);
}

const nameOf = ({ namespace, name }: Metadata): string => `${namespace}/${name}`;

const classOf = ({ metadata, spec }: Ingress): string | undefined =>
  spec.ingressClassName ?? metadata.annotations?.["kubernetes.io/ingress.class"];

/**
 * Checks the cluster's Ingresses.
 *
 * @param externalServices the Services of the type ExternalName, as `namespace/name`.
 */
export function findingsOf(
  ingresses: readonly Ingress[],
  question: Omit<Question, "host">,
  externalServices: ReadonlySet<string>,
): IngressFinding[] {
  const differenceFinding = ({ metadata }: Ingress, why: string): IngressFinding => ({
    ingress: nameOf(metadata),
    annotation: null,
    effect: "differs",
    why,
  });
  const served = ingresses.filter((ingress) => classOf(ingress) === nginxClass);
  // An Ingress without a class needs one if Traefik would ignore the whole Ingress, or its annotations of ingress-nginx.
  const needingClass = ingresses.filter((ingress) => {
    const keys = Object.keys(ingress.metadata.annotations ?? {});
    const hasNginxAnnotation = keys.some((key) => key.startsWith(nginxAnnotationPrefix));
    return classOf(ingress) === undefined && (!question.isDefault || hasNginxAnnotation);
  });
  return [
    ...served.flatMap((ingress) => findingsOfIngress(ingress, question, externalServices)),
    ...shadowedPaths(served).map(({ ingress, path, by }) =>
      differenceFinding(
        ingress,
        `the requests for ${path} may go to the path ${by.path} of ${nameOf(by.ingress.metadata)}, without a login or an allow list of their own path`,
      ),
    ),
    ...needingClass.map((ingress) =>
      differenceFinding(
        ingress,
        `it has no class, so Traefik ignores its annotations or the whole Ingress; set spec.ingressClassName: ${nginxClass}`,
      ),
    ),
  ];
}

/** Checks one Ingress of the class `nginx`: first each annotation, and then its backends. */
function findingsOfIngress(
  ingress: Ingress,
  { refused, isBehindProxies }: Omit<Question, "host">,
  externalServices: ReadonlySet<string>,
): IngressFinding[] {
  const { metadata, spec } = ingress;
  const { namespace, annotations: allAnnotations = {} } = metadata;
  const nginxEntries = Object.entries(allAnnotations).filter(([key]) =>
    key.startsWith(nginxAnnotationPrefix),
  );
  const annotations = new Map(
    nginxEntries.map(([key, value]) => [key.slice(nginxAnnotationPrefix.length), value]),
  );
  const findings: Omit<IngressFinding, "ingress">[] = [];
  for (const [annotation, value] of Object.entries(allAnnotations)) {
    const rule = refused.find((candidate) => refuses(candidate, ingress, annotation, value));
    const difference = annotation.startsWith(nginxAnnotationPrefix)
      ? differenceOf(annotation.slice(nginxAnnotationPrefix.length), {
          namespace,
          annotations,
          isBehindProxies,
        })
      : undefined;
    if (rule) findings.push({ annotation, effect: "blocks", why: `${rule.problem}; ${rule.fix}` });
    else if (difference) findings.push({ annotation, effect: "differs", why: difference });
  }
  const paths = (spec.rules ?? []).flatMap(({ http }) => http?.paths ?? []);
  const backends = [spec.defaultBackend, ...paths.map(({ backend }) => backend)];
  for (const name of new Set(backends.map((backend) => backend?.service?.name))) {
    if (!externalServices.has(`${namespace}/${name}`)) continue;
    const why = `the Service ${name} has the type ExternalName, to which Traefik sends no requests`;
    findings.push({ annotation: null, effect: "differs", why });
  }
  return findings.map((finding) => ({ ingress: nameOf(metadata), ...finding }));
}

/**
 * Whether a rule refuses the annotation `key` with this value. The cluster's admission policy applies the same rules, and must come to the
 * same result. A rule's `key`, `value` and `unless` are regular expressions, and `exempt` lists namespaces.
 */
function refuses(rule: AnnotationRule, ingress: Ingress, key: string, value: string): boolean {
  const { defaultBackend, rules = [] } = ingress.spec;
  const passthroughValue =
    ingress.metadata.annotations?.[`${nginxAnnotationPrefix}ssl-passthrough`] ?? "false";
  // A rule with `onlyWith` applies only to the Ingresses that have this feature. `any-host` means a host that is missing or a wildcard.
  const hasFeature = {
    "default-backend": defaultBackend !== undefined,
    "any-host": rules.some(({ host = "*" }) => host.startsWith("*")),
    passthrough: passthroughValue !== "false",
  };
  return (
    (rule.onlyWith === undefined || hasFeature[rule.onlyWith]) &&
    !rule.exempt.includes(ingress.metadata.namespace) &&
    regExpOf(rule.key).test(key) &&
    regExpOf(rule.value).test(value) &&
    !regExpOf(rule.unless).test(value)
  );
}

/** Translates a rule's pattern from RE2's syntax to JavaScript's, which lacks `(?i)` for ignoring case, and `\A` and `\z` for the ends. */
function regExpOf(pattern: string): RegExp {
  const source = pattern.replace("(?i)", "").replaceAll("\\A", "^").replaceAll("\\z", "$");
  return new RegExp(source, pattern.startsWith("(?i)") ? "i" : "");
}

/** Formats the findings as lines of text. */
export function ingressLines(findings: readonly IngressFinding[]): string[] {
  if (findings.length === 0)
    return [`no Ingress of the class ${nginxClass} would behave differently`];
  return findings.map(({ ingress, annotation, effect, why }) =>
    printableLine(`${ingress} ${effect}: ${annotation === null ? "" : `${annotation} `}${why}`),
  );
}
