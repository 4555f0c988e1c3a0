const LABEL_WIDTH = 13

/** Puts a label before the first line, and aligns the others with it. */
export const addLabel = (label: string, lines: readonly string[]): string[] =>
  lines.map((line, i) => `${(i === 0 ? `${label}:` : '').padEnd(LABEL_WIDTH)}${line}`)
