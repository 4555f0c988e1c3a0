/** Prints what a user's component logs. */

let filter = (values: readonly unknown[]): readonly unknown[] => values

/** Only Node.js can format values as its console does, so the output filter installs itself here. */
export function setLogFilter(next: typeof filter): void {
  filter = next
}

export function printLog(values: readonly unknown[]): void {
  // oxlint-disable-next-line no-restricted-globals -- The user asks for the output, and the run cannot depend on it.
  console.log(...filter(values))
}
