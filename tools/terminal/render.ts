import path from "node:path";

import { finishedResource } from "../../lab/pulumiOutput";

/** The recorded commands, each after `$ `, and their whole output. */
export const transcriptFile = path.join(__dirname, "transcript.txt");

/** The image that the README shows. */
export const imageFile = path.join(__dirname, "..", "..", "docs", "images", "terminal.svg");

/** The terminal's width in characters, and sizes in pixels. A monospace character is about 0.6 times as wide as its font is high. */
const columns = 100;
const fontSize = 13;
const lineHeight = 18;
const margin = 18;
const width = 820;

/** How many steps of `pulumi up` are shown. */
const shownSteps = 6;

/** The first pattern that matches gives a line its color. The image has its own background, so it reads on light and dark pages. */
const colors: readonly (readonly [RegExp, string])[] = [
  [/^(\$ #|…)/, "#9198a1"],
  [/^\$ /, "#79c0ff"],
  [/^\S+ is healthy /, "#56d364"],
];

/** Of `pulumi up`: the first line, the slowest steps in their order, a line that counts what is left out, and the summary. */
function shortened(output: readonly string[]): string[] {
  const summary = output.lastIndexOf("Resources:");
  if (summary < 0) throw new Error("the transcript of `pulumi up` has no line `Resources:`");
  const steps = output
    .map((line, index) => ({ line, index, seconds: finishedResource(line)?.seconds ?? 0 }))
    .filter(({ seconds }) => seconds > 0)
    .sort((a, b) => b.seconds - a.seconds)
    .slice(0, shownSteps)
    .sort((a, b) => a.index - b.index)
    .map(({ line }) => line);
  const ellipsis = `… ${summary - 1 - steps.length} lines left out: quicker steps, progress, the plan again, outputs`;
  return [...output.slice(0, 1), ...steps, ellipsis, ...output.slice(summary).filter(Boolean)];
}

/** The lines on the screen, with an empty one after each command's output. */
function screen(transcript: string): string[] {
  return transcript
    .split(/^(?=\$ )/m)
    .flatMap((entry) => {
      const [command = "", ...output] = entry.trimEnd().split("\n");
      const kept = command.startsWith("$ pulumi up") ? shortened(output) : output;
      return [command, ...kept, ...(kept.length > 0 ? [""] : [])];
    })
    .slice(0, -1)
    .flatMap((line) => line.match(new RegExp(`.{1,${columns}}`, "gu")) ?? [""]);
}

/** A transcript as an SVG image of a terminal. */
export function render(transcript: string): string {
  const lines = screen(transcript);
  const height = lines.length * lineHeight + 2 * margin;
  const texts = lines.flatMap((line, i) => {
    const color = colors.find(([pattern]) => pattern.test(line))?.[1] ?? "#e6edf3";
    const text = line.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");
    const place = `x="${margin}" y="${margin + fontSize + i * lineHeight}"`;
    return line === ""
      ? []
      : `  <text ${place} fill="${color}" xml:space="preserve">${text}</text>`;
  });
  const font = `font-family="ui-monospace, Menlo, Consolas, 'DejaVu Sans Mono', 'Liberation Mono', monospace" font-size="${fontSize}"`;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="img" ${font}>`,
    "  <!-- Written by `npm run docs:terminal`. -->",
    "  <title>A change in a terminal: the plan, pulumi up, and the status</title>",
    `  <rect x="0.5" y="0.5" width="${width - 1}" height="${height - 1}" rx="8" fill="#161b22" stroke="#7d8590"/>`,
    ...texts,
    "</svg>\n",
  ].join("\n");
}
