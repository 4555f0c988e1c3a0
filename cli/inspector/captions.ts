/** Finds the moments of a trace that a lesson visits. */
import { type Caption, listNoteCaptions } from '#inspection/notes'
import { explainRun, findOpeningStep } from '#inspection/story'
import type { ClusterTrace } from '#inspection/trace'

/** Lists the notes of a run. Without any, the lines of the run's explanation are the captions. */
export function listCaptions(trace: ClusterTrace): readonly Caption[] {
  const captions = listNoteCaptions(trace)
  if (captions.length > 0) return captions
  const lines = explainRun(trace, findOpeningStep(trace))?.lines ?? []
  return lines.length > 0 ? lines : [{ text: 'Nothing has changed in this run.', step: trace.steps.length - 1 }]
}
