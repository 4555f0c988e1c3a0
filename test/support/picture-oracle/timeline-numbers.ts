/** The numbers in a timeline are those of the run: the rate of requests, and the restarts in the label of a bar. */
import { renderTimelineSvg } from '#runtime/diagrams/timeline/render-svg'
import { selectTimeline } from '#runtime/inspection/pictures/timeline-diagram'
import type { ClusterTrace } from '#runtime/inspection/trace/trace'
import type { PictureRule } from './types.ts'

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0)

/** Reads the times from the generators' entries into the state `sending`, and not from the results or the clients, as the plot does. */
function listSendingTimes({ steps, actors, statecharts }: ClusterTrace): number[] {
  const transitions = statecharts.get('traffic')?.transitions ?? []
  return steps
    .filter(({ actor }) => actors[actor]?.machine === 'traffic')
    .filter(
      (step) =>
        step === steps[actors[step.actor]?.firstStep ?? -1] ||
        step.transitions.some((id) => transitions[id]?.targets.includes('sending')),
    )
    .map(({ atMs }) => atMs)
}

/** In each interval but the last, the plots together have the requests that were sent in it. */
export const checkRequestRates: PictureRule = () => (trace) => {
  const plots = selectTimeline(trace).sections.find(({ title }) => title === 'Requests per second')?.plots ?? []
  // Timers are rounded, so a request on the border of a second may be a little early.
  const timesMs = listSendingTimes(trace).map((atMs) => atMs + 0.5)
  const startsMs = plots[0]?.samples.map(([atMs]) => atMs) ?? []
  return startsMs.slice(0, -2).flatMap((fromMs, i) => {
    const sent = timesMs.filter((atMs) => fromMs <= atMs && atMs < fromMs + 1_000).length
    const drawn = sum(plots.flatMap(({ samples }) => samples[i]?.[1] ?? []))
    return drawn === sent ? [] : `${sent} requests were sent in the second from ${fromMs} ms, but ${drawn} are drawn`
  })
}

/** A label below a lane that has failing bars gives a count of restarts only if one of those bars had that count. */
export const checkRestartLabels: PictureRule = () => (trace) => {
  const lanes = renderTimelineSvg(selectTimeline(trace)).split('<g data-object=').slice(1)
  return lanes.flatMap((svg) => {
    const bars = [...svg.matchAll(/<title>[^:<]*: ([^<]*)<\/title><rect/g)].map(([, tooltip = '']) => tooltip)
    const labels = [...svg.matchAll(/>(?:↑ ([^<]*)|([^<]*) ↑)</g)].map(([, before, after]) => before ?? after ?? '')
    return labels.flatMap((label) => {
      const [names = '', count] = label.split(', ')
      const named = bars.filter((bar) => names.split(/ [⇄›] /).some((name) => bar.includes(`${name},`)))
      const isTrue = count === undefined || named.length === 0 || named.some((bar) => bar.includes(`, ${count},`))
      return isTrue ? [] : `the label "${label}" is below the bars ${named.join('; ')}`
    })
  })
}
