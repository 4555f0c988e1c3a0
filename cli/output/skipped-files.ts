/** Tells the user which input files were not read. */

import { clearBetweenRuns } from '#actor-model/base/reruns'
import { isInRevisionFolder } from '../common/revision-folder.ts'
import { registerUntrustedText } from './filter.ts'
import { printErrorLine } from './terminal.ts'

/** The notices that have been printed. Each appears once, although a folder may be read several times. */
const reportedLines = clearBetweenRuns(new Set<string>())

export function reportSkipped(path: string, reason: string): void {
  if (isInRevisionFolder(path)) return
  registerUntrustedText(path)
  const line = `Skipping ${path}: ${reason}`
  if (!reportedLines.has(line)) printErrorLine(line)
  reportedLines.add(line)
}
