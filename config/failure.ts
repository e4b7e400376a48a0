/** A warning, or a reason why a run must not begin. */
export interface Objection {
  readonly problem: string;
  readonly fix: string;
}
