// The interactive questions of commands such as `kubeadm-ha init`. Every question can also be answered by a command-line option.
import type * as clack from "@clack/prompts";
import type { z } from "zod";

import { Failure } from "../../../config/common/failure";

interface Question<T> {
  readonly message: string;
  /** How to answer the question on the command line. */
  readonly flag: string;
  /** The suggested answer, which `--yes` accepts without asking. */
  readonly proposal?: T;
}

/** Says what is wrong with an answer; `undefined` accepts it. */
export type AnswerCheck = (answer: string) => string | undefined;

/** Accepts the answers that a schema accepts. */
export function checkOf(schema: z.ZodType): AnswerCheck {
  return (answer) => schema.safeParse(answer).error?.issues[0]?.message;
}

/**
 * Asks questions in a terminal. Without a terminal, a question never waits: it returns its proposal or `undefined`, and
 * {@link requireAnswers} later names the flags of all unanswered questions at once.
 */
export class Questions {
  private readonly unanswered: string[] = [];

  /** @param acceptsProposals is set by `--yes`: questions with a proposal are then not asked. */
  constructor(
    private readonly acceptsProposals: boolean,
    private readonly hasTerminal = process.stdin.isTTY && process.stdout.isTTY,
  ) {}

  /** Asks for a line of text. */
  text(question: Question<string>, check: AnswerCheck): Promise<string | undefined> {
    const { message, proposal = "" } = question;
    return this.ask<string>(question, (prompts) =>
      prompts.text({ message, initialValue: proposal, validate: (answer = "") => check(answer) }),
    );
  }

  /** Asks for a text without showing it. */
  password(question: Question<string>, check: AnswerCheck): Promise<string | undefined> {
    const { message } = question;
    return this.ask<string>(question, (prompts) =>
      prompts.password({ message, clearOnError: true, validate: (answer = "") => check(answer) }),
    );
  }

  /** Asks for one of several values. @param labels the text that is shown for each value. */
  select(
    question: Question<string>,
    labels: Readonly<Record<string, string>>,
  ): Promise<string | undefined> {
    const { message, proposal } = question;
    const options = Object.entries(labels).map(([value, label]) => ({ value, label }));
    return this.ask<string>(question, (prompts) =>
      prompts.select({ message, options, ...(proposal && { initialValue: proposal }) }),
    );
  }

  /** Asks for yes or no. An unanswered question counts as no. @param preselected what Enter answers, whereas `--yes` takes the proposal. */
  async confirm(question: Question<boolean>, preselected: boolean): Promise<boolean> {
    const { message } = question;
    const answer = await this.ask(question, (prompts) =>
      prompts.confirm({ message, initialValue: preselected }),
    );
    return answer === true;
  }

  /** @throws Failure if questions could not be asked. */
  requireAnswers(): void {
    if (this.unanswered.length === 0) return;
    const lines = this.unanswered.join("\n");
    throw new Failure(`there is no terminal in which to ask; nothing was written\n${lines}`);
  }

  /** Whether a question with a proposal is really asked: there is a terminal, and `--yes` is not given. */
  get isInteractive(): boolean {
    return this.hasTerminal && !this.acceptsProposals;
  }

  private async ask<T>(
    { message, flag, proposal }: Question<T>,
    prompt: (prompts: typeof clack) => Promise<T | symbol>,
  ): Promise<T | undefined> {
    if (this.acceptsProposals && proposal !== undefined) return proposal;
    if (!this.hasTerminal) {
      const accept = typeof proposal === "string" ? `, or --yes for ${proposal}` : "";
      this.unanswered.push(`  ${message}\n    fix: ${flag}${accept}`);
      return proposal;
    }
    // The library is loaded only when a question is asked, so that other commands start sooner.
    const answer = await prompt(await import("@clack/prompts"));
    // The library answers with a symbol if the user cancels, as with Ctrl-C.
    if (typeof answer === "symbol") throw new Failure("canceled; nothing was written");
    return answer;
  }
}
