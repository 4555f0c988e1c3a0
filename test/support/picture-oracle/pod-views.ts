/** Reads what the views show of each stored version of a pod. */
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { TimelineDiagram } from '#runtime/diagrams/timeline/types'
import { summarizeObject } from '#runtime/inspection/application/ownership'
import { selectTimeline } from '#runtime/inspection/pictures/timeline-diagram'
import { summarizeHosts } from '#runtime/inspection/summaries/hosts'
import { type ClusterTrace, findAtStep, type ObjectRevision } from '#runtime/inspection/trace/trace'

interface PodView {
  readonly view: string
  readonly label: string | undefined
  readonly severity: string | undefined
  readonly version: string | undefined
}

/** Lists the versions of pods that can be seen. Of several within one step, only the last can. */
export const listPodRevisions = (trace: ClusterTrace): ObjectRevision[] =>
  [...trace.objects]
    .filter(([key]) => key.startsWith('pods/'))
    .flatMap(([, revisions]) => revisions.filter((each) => each.json && findAtStep(revisions, each.step) === each))

export const formatPlace = (trace: ClusterTrace, { key, step }: ObjectRevision): string =>
  `${key} at ${trace.getTimeMs(step)} ms`

const findLane = ({ sections }: TimelineDiagram, key: string) =>
  sections.flatMap(({ lanes }) => lanes).find(({ object }) => object === key)

function readTimeline(view: string, diagram: TimelineDiagram, { key, step }: ObjectRevision): PodView {
  const lane = findLane(diagram, key)
  const segment = findAtStep(lane?.segments ?? [], step)
  const [, prefix, label] = /^(?:(\w+): )?([^,]*)/.exec(segment?.label ?? '') ?? []
  return { view, label, severity: segment?.tone, version: prefix ?? lane?.version }
}

export const readPodViews = memoizeByIdentity((trace: ClusterTrace) => {
  const summary = selectTimeline(trace, {}, { isInteractive: true })
  return listPodRevisions(trace).map((revision) => {
    const { key, step } = revision
    const atMs = trace.getTimeMs(step)
    const onMap = summarizeHosts(trace, step)
      .flatMap(({ pods }) => pods)
      .find((pod) => pod.key === key)
    const listed = summarizeObject(trace, revision, step)
    const instant = selectTimeline(trace, { object: key, since: atMs, until: atMs })
    const views: PodView[] = [
      { view: 'Map', label: onMap?.label, severity: onMap?.severity, version: onMap?.version },
      { view: 'list of objects', label: listed.text, severity: listed.severity, version: listed.version },
      readTimeline('filtered timeline', instant, revision),
    ]
    // The Summary leaves out add-ons, and only counts the pods of a large workload.
    if (findLane(summary, key)) views.push(readTimeline('Summary', summary, revision))
    return { revision, views }
  })
})
