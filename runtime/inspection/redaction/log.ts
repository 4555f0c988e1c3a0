/** Prints what a user's component logs, and notices about options. */
import { clearBetweenRuns } from '#actor-model/base/reruns'

let filter = (values: readonly unknown[]): readonly unknown[] => values

/** Only Node.js can format values as its console does, so the output filter installs itself here. */
export function setLogFilter(next: typeof filter): void {
  filter = next
}

export function printLog(values: readonly unknown[]): void {
  // oxlint-disable-next-line no-restricted-globals -- The user asks for the output, and the run cannot depend on it.
  console.log(...filter(values))
}

/** Options are validated again for each run of a test. */
const printedNotices = clearBetweenRuns(new Set<string>())
let areNoticesMuted = false

/** For a thread that runs the tests of another, which has printed the same notices. */
export function muteNotices(): void {
  areNoticesMuted = true
}

/** Prints a remark that is about no particular test, once, to standard error. */
export function printNotice(text: string): void {
  if (areNoticesMuted || printedNotices.has(text)) return
  printedNotices.add(text)
  // oxlint-disable-next-line no-restricted-globals -- The library has no other output, and no run can depend on it.
  console.warn(...filter([text]))
}
