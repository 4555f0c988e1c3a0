/**
 * Judges a call of `every` on an empty list that should have items. "Every pod is ready" then checks nothing. But "every
 * pod is not ready" rightly tests that a quota lets none run: it would have failed if a pod had started.
 */

import { runReadOnly } from '#runtime/actor-system/engines/reentry'
import { withoutReportingReads } from '#runtime/actor-system/handles/reads'
import type { EmptyEvery } from '#runtime/cluster-state/queries/reads'
import { withoutConsoleOutput } from '../diagnostics/silence.ts'

/**
 * Whether the callback rejects each item that the list could have if all were well, so that only their absence passes.
 * This calls the user's code, so the test function must have returned.
 */
export function demandsAbsence({ list: { listExamples }, callback }: EmptyEvery): boolean {
  if (listExamples === undefined) return false
  const rejectsAll = (): boolean => !listExamples().some(callback)
  try {
    return withoutConsoleOutput(() => withoutReportingReads(() => runReadOnly(rejectsAll)))
  } catch {
    // The callback needs more than an example has, such as its logs, so it expects items.
    return false
  }
}

export const EMPTY_LIST_ADVICE = {
  why: 'every(…) is true for an empty list, so no item was checked.',
  fix: 'also require an item, as in list.length > 0 && list.every(…). If the list may be empty, write list.length === 0 || list.every(…).',
}
